package madang

import kotlinx.coroutines.sync.Mutex
import kotlinx.coroutines.sync.withLock
import madang.api.Token
import madang.api.decode
import madang.api.json
import madang.api.jsonOf
import madang.api.string
import java.util.UUID
import kotlin.io.encoding.Base64

/** Login has the tokens of this device (rules 1 to 4 of docs/build/clients.md). */
internal class Login(
    private val api: Api,
    private val currentSecrets: () -> Section,
    private val platform: Platform,
    callback: (suspend () -> String)?,
) {
    private val issuer = callback?.let { Issuer(platform, it) }
    private val lock = Mutex()
    private val secrets get() = currentSecrets()
    private val ending get() = secrets.section("logout") // logins whose logout has not reached the broker, by "user device"
    val exists get() = secrets.load<Token>("login") != null
    val hasLogouts get() = ending.keys().isNotEmpty()
    val isGuest get() = secrets.load<Boolean>(GUEST) == true
    val usesIssuer get() = issuer != null && !isGuest && secrets.load<Token>("login")?.renewal == null
    val needsRenewal get() = !usesIssuer && secrets.load<Token>("login")?.isFresh == false
    private val Token.isFresh get() = expiresAt > platform.nodeClock.now() + 60_000
    val device get() = secrets.load<String>("device") ?: "Android ${UUID.randomUUID()}".also { secrets.save("device", it) }

    /** Returns a new login, which counts only after [keep]. */
    suspend fun create(user: String, password: String?, name: String?): Token = lock.withLock {
        val body = jsonOf("user" to user, "password" to password, "device" to (name ?: device))
        val token = if (password != null) api.post("/auth/login", body).decode() else firstIssued()
        ending.delete("$user ${name ?: device}") // it would end the new login of this device too
        token
    }

    /** Returns the token and the id of a new guest, who counts only after [keepGuest]. */
    suspend fun createGuest(): Pair<Token, String> =
        api.post("/auth/guest", jsonOf()).let { it.decode<Token>() to it.string("user").orEmpty() }

    fun keepGuest(token: Token) {
        secrets.save(GUEST, true)
        keep(token)
    }

    fun keep(token: Token, name: String? = null) {
        if (name != null) secrets.save("device", name)
        secrets.save("login", token)
    }

    /** Saves a token of the issuer for the logout, once its user is certain. */
    fun keepIssued(token: String) {
        if (secrets.load<Token>("login")?.token != token) keep(Token(token = token, expiresAt = Long.MAX_VALUE))
    }

    /** Reports whether a token has the claim sub of the saved one. A token that is no JWT has none. */
    fun hasSubjectOf(token: String) = subjectOf(token) == subjectOf(secrets.load<Token>("login")?.token.orEmpty())

    private fun subjectOf(token: String) = runCatching {
        val claims = Base64.UrlSafe.withPadding(Base64.PaddingOption.ABSENT_OPTIONAL).decode(token.split(".")[1])
        json.parseToJsonElement(String(claims)).string("sub")
    }.getOrNull()

    /**
     * Returns a valid token. A renewal always sends the refresh token of the store, which the broker accepts until
     * its successor is used. So the login survives a lost response, a failed save, and a kill before the save.
     * An issuer gets 30 s for each of the [tries].
     */
    suspend fun token(mustRenew: Boolean = false, tries: Int = ISSUER_TRIES): String = lock.withLock {
        val saved = secrets.load<Token>("login") ?: throw loggedOut()
        if (issuer != null && usesIssuer) return@withLock issuer.token(tries)
        val needsNewGuest = isGuest && (mustRenew || !saved.isFresh) // A guest has no refresh token.
        val next = if (needsNewGuest) createGuest().first else fresh(saved, mustRenew, rotates = true)
        if (secrets.load<Token>("login") != saved) throw loggedOut() // meanwhile
        if (next != saved) keep(next)
        next.token
    }

    /** Offers the refresh token to a node with other data. While that node waits for its restore, the refusal is temporary. */
    suspend fun temporaryRefusal(): MadangException? = try {
        secrets.load<Token>("login")?.let { fresh(it, mustRenew = true) }
        null
    } catch (error: MadangException) {
        error.takeIf { it.isTemporary }
    }

    /** Discards the tokens that the issuer has yet to return. */
    fun resetIssuer() = issuer?.reset()

    /** Asks the issuer for the token of a new login, whose user may differ from that of earlier calls. */
    private suspend fun firstIssued(): Token {
        requireNotNull(issuer) { "Give logIn a password, or Chat an issuer." }.reset()
        try {
            return Token(token = issuer.token(ISSUER_TRIES), expiresAt = Long.MAX_VALUE)
        } finally {
            issuer.reset()
        }
    }

    private suspend fun fresh(saved: Token, mustRenew: Boolean, rotates: Boolean = false): Token {
        if (!mustRenew && saved.isFresh) return saved
        val body = jsonOf("renewal" to (saved.renewal ?: throw loggedOut()), "rotate" to rotates.takeIf { it })
        return api.post("/auth/renew", body).decode()
    }

    fun end(user: String) {
        val wasGuest = isGuest
        if (!wasGuest) secrets.load<Token>("login")?.let { ending.save("$user $device", it) }
        secrets.delete("login")
        if (wasGuest) secrets.delete(GUEST)
    }

    /** Sends the logouts of [end]. Without a network they wait for the next call. */
    suspend fun sendLogouts() = lock.withLock {
        val ending = ending
        for (key in ending.keys()) {
            val saved = ending.load<Token>(key) ?: continue
            try {
                val name = key.substringAfter(" ").takeIf { saved.device == null } // the token of an issuer names no device
                val login = if (saved.renewal == null) saved else fresh(saved, mustRenew = false) // an expired token can log out
                api.post("/auth/logout", jsonOf("device" to name), login.token)
            } catch (error: MadangException) {
                if (error.isTemporary) continue
            }
            ending.delete(key)
        }
    }
}

private const val GUEST = "guest"
private const val ISSUER_TRIES = 4 // for a caller that does not retry, such as logIn or an upload
