package madang

import io.netty.handler.proxy.HttpProxyHandler.HttpProxyConnectException
import java.net.URI
import java.util.concurrent.atomic.AtomicBoolean
import java.util.logging.Logger

/** ProxyFallback decides when the WebSocket of a chat connects without the proxy. Any thread can call it. */
internal class ProxyFallback {
    private val hasLogged = AtomicBoolean()

    /** Reports whether [cause] is an HTTP proxy's 403 or 405 for CONNECT, and logs the first such refusal. */
    fun allows(url: URI, cause: Throwable): Boolean {
        val refusal = generateSequence(cause) { it.cause }.filterIsInstance<HttpProxyConnectException>().firstOrNull()
        // Netty has the status only in its message.
        val status = Regex("status: (\\d+)").find(refusal?.message.orEmpty())?.groupValues?.get(1)
        if (status != "403" && status != "405") return false
        if (!hasLogged.getAndSet(true)) {
            Logger.getLogger("madang").warning(
                "The proxy answered CONNECT to ${url.host} with $status, so the chat connects directly, as proxyFallback allows.",
            )
        }
        return true
    }
}
