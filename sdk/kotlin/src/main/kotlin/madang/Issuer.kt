package madang

import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Job
import kotlinx.coroutines.ensureActive
import kotlinx.coroutines.job
import kotlinx.coroutines.launch
import kotlinx.coroutines.withContext
import kotlinx.coroutines.withTimeoutOrNull

/** Issuer runs the app's token callback. A slow call keeps running beside later ones, and the first token wins. */
internal class Issuer(private val platform: Platform, private val callback: suspend () -> String) {
    private val calls = ArrayList<Job>() // running calls, oldest first
    private var waiter: CompletableDeferred<String>? = null
    private var lateToken: String? = null // a token that arrived while nobody waited
    private var lateAt = 0L

    /** Returns a token. It calls the callback up to [tries] times, 30 s apart. Only one caller may wait at a time. */
    suspend fun token(tries: Int): String {
        val late = lateToken?.takeIf { platform.uptime() - lateAt < LATE_TOKEN_LIFE }
        lateToken = null
        if (late != null) return late
        val result = CompletableDeferred<String>().also { waiter = it }
        try {
            repeat(tries) {
                startCall()
                withTimeoutOrNull(STALL_TIME) { result.await() }?.let { return it }
            }
        } finally {
            waiter = null
        }
        val seconds = tries * STALL_TIME / 1000
        throw failure(503, "offline", "The issuer has returned no token within $seconds s. Check its source and the network.")
    }

    /** Cancels all calls and discards their results, so that no token of one login reaches the next. */
    fun reset() {
        cancelCalls()
        lateToken = null
        waiter?.completeExceptionally(loggedOut())
    }

    private fun startCall() {
        if (calls.size == MOST_CALLS) calls.removeAt(1).cancel() // The oldest stays, so that a call of any length can finish.
        // The callback may ignore a cancellation, so the call is no child of the waiter.
        calls += CoroutineScope(platform.dispatcher).launch {
            val result = runCatching { withContext(platform.blocking) { callback() } }
            ensureActive()
            calls -= coroutineContext.job
            result.fold(::deliver) { fail(it as? MadangException ?: offline(it)) }
        }
    }

    private fun deliver(token: String) {
        cancelCalls()
        if (waiter?.complete(token) == true) return
        lateToken = token
        lateAt = platform.uptime()
    }

    /** Ignores a temporary failure while another call can still succeed. */
    private fun fail(error: MadangException) {
        if (!error.isTemporary) cancelCalls()
        if (calls.isEmpty()) waiter?.completeExceptionally(error)
    }

    private fun cancelCalls() {
        calls.toList().forEach { it.cancel() }
        calls.clear()
    }
}

private const val MOST_CALLS = 4
private const val LATE_TOKEN_LIFE = 60_000L // ms; longer than any back-off, but an older token may have expired
