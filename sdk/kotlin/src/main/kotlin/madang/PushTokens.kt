package madang

import kotlinx.coroutines.launch
import kotlinx.coroutines.sync.Mutex
import kotlinx.coroutines.sync.withLock
import madang.api.Calls

/** PushTokens keeps the tokens of this device, and gives them to the broker for each login. */
internal class PushTokens(private val connection: Connection, private val currentSection: () -> Section) {
    private val saved get() = currentSection()
    private val sent = HashMap<String, String>() // by provider
    private val sending = Mutex()

    fun set(provider: String, token: String) {
        saved.save(provider, token)
        send()
    }

    /** The tokens belong to the device, so they also apply to the data of another lineage. */
    fun copyFrom(former: Section) = former.keys().forEach { saved.save(it, former.load<String>(it)) }

    fun forgetSent() = sent.clear()

    fun send() {
        val link = connection.link?.takeUnless { connection.isGuest.value } ?: return
        link.scope.launch { sending.withLock { saved.keys().forEach { send(link, it) } } }
    }

    private suspend fun send(link: Link, provider: String) {
        val token = saved.load<String>(provider)?.takeIf { it != sent[provider] } ?: return
        try {
            link.call(Calls.devicesPush(device = connection.login.device, provider = provider, token = token))
            sent[provider] = token
        } catch (error: MadangException) {
            connection.problem.value = error // the next connection tries again
        }
    }
}
