package madang

import madang.api.Whoami
import madang.api.decode

/** Owner is the user of an account. An issuer can return the token of another user, who must not act for this account. */
internal class Owner(private val connection: Connection, private val saved: Section, private val isActive: () -> Boolean) {
    private val login = connection.login
    private val name = saved.load<String>("name").orEmpty()
    private var confirmed: String? = null // A node has said that this token of the issuer is the owner's.

    /** Takes a token with the user that a node has named for it, and throws unless that is the owner. */
    fun confirm(token: String, user: String) {
        val id = saved.load<String>("id")
        // The name that logIn got need not be the id, as for a visitor. The token of logIn then stands for the owner.
        val isOwner = if (id != null) id == user else user == name.substringAfter("/") || login.hasSubjectOf(token)
        val isNextGuest = login.isGuest && user.startsWith(GUEST_NAME) // Each token of a guest has a new id.
        if (!isOwner && !isNextGuest) throw otherUser(user)
        if (id != user) saved.save("id", user)
        connection.user.value = user
        if (!login.usesIssuer) return
        login.keepIssued(token)
        confirmed = token
    }

    /** Makes an HTTP request as the owner. Only the node knows whether a token has expired, so a refusal renews it once. */
    suspend fun <T> authorized(request: suspend (token: String) -> T): T {
        val first = token(mustRenew = false)
        return try {
            request(first)
        } catch (_: MadangException.Unauthenticated) {
            request(token(mustRenew = true))
        }
    }

    private suspend fun token(mustRenew: Boolean): String {
        checkActive()
        confirmed?.let { if (login.usesIssuer && !mustRenew) return it }
        val token = login.token(mustRenew)
        checkActive()
        if (login.usesIssuer) verify(token)
        return token
    }

    /** Asks a node over HTTP whose token this is, and throws unless it is the owner's. */
    suspend fun verify(token: String) {
        val caller = connection.api.get("/whoami", token).decode<Whoami>()
        checkActive()
        if (caller.namespace != name.substringBefore("/", "chat")) throw otherUser("${caller.namespace}/${caller.user}")
        confirm(token, caller.user)
    }

    private fun checkActive() {
        if (!isActive()) throw loggedOut()
    }

    private fun otherUser(user: String): MadangException {
        saved.save(NEEDS_LOGIN, true)
        return failure(401, "unauthenticated", "The token is that of $user, not of ${connection.me}; call logIn.")
    }
}

/** This key is set after a refused token of the issuer. The app's user may have changed, so the saved data stays closed. */
internal const val NEEDS_LOGIN = "needs_login"

/** The start of each guest's id, and the saved name of a guest. */
internal const val GUEST_NAME = "guest~"
