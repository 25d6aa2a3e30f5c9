package madang

import madang.api.Problem

/** A refusal or a failure. docs/reference/errors.md lists the codes; the SDK adds `offline` and `too_old`. */
sealed class MadangException(val problem: Problem) : Exception("${problem.code}: ${problem.detail ?: problem.title}") {
    val code get() = problem.code

    /** Whether a repeat can succeed. */
    val isTemporary get() = this is RateLimited || this is Unavailable

    class BadRequest(problem: Problem) : MadangException(problem)

    class Unauthenticated(problem: Problem) : MadangException(problem)

    class Forbidden(problem: Problem) : MadangException(problem)

    class NotFound(problem: Problem) : MadangException(problem)

    class Conflict(problem: Problem) : MadangException(problem)

    class RateLimited(problem: Problem) : MadangException(problem)

    /** The broker has not answered, or cannot write now. The request may have had its effect. */
    class Unavailable(problem: Problem) : MadangException(problem)
}

/** The ms to wait before a retry. */
internal val MadangException.retryDelay get() = problem.retryAfter?.times(1000) ?: RETRY_DELAY

private const val RETRY_DELAY = 2000L

internal fun Problem.toException() = when (status.toInt()) {
    401 -> MadangException.Unauthenticated(this)
    403 -> MadangException.Forbidden(this)
    404 -> MadangException.NotFound(this)
    409 -> MadangException.Conflict(this)
    429 -> MadangException.RateLimited(this)
    421, in 500..599 -> MadangException.Unavailable(this)
    else -> MadangException.BadRequest(this)
}

internal fun failure(status: Long, code: String, title: String) =
    Problem(code = code, status = status, title = title).toException()

internal fun offline(reason: Any?) = failure(503, "offline", "The broker did not answer: $reason. Check the network.")

internal fun loggedOut() = failure(401, "unauthenticated", "Nobody is logged in; call logIn.")
