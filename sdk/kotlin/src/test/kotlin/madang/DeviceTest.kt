package madang

import io.netty.handler.proxy.ProxyConnectException
import madang.api.jsonOf
import org.junit.Assert.assertEquals
import org.junit.Rule
import org.junit.Test
import org.junit.rules.TemporaryFolder
import java.io.DataInputStream
import java.io.IOException
import java.io.InputStream
import java.net.InetSocketAddress
import java.net.Proxy
import java.net.ProxySelector
import java.net.SocketAddress
import java.net.URI
import java.util.concurrent.atomic.AtomicInteger
import java.util.logging.Logger
import kotlin.concurrent.thread
import java.net.Socket as TcpSocket

/** A device with a wrong clock or a proxy, against a real node. */
class DeviceTest {
    @get:Rule val temporary = TemporaryFolder()
    private var renewals = 0

    private inner class NineHoursAhead : Platform() {
        override fun now() = super.now() + 9 * 3_600_000

        override suspend fun request(url: String, token: String?, type: String, body: (() -> InputStream)?) =
            super.request(url, token, type, body).also { if (url.endsWith("/renew")) renewals++ }
    }

    @Test fun wrongClockEndsNoMessageAndNoToken() = withNode(temporary.root) { url ->
        post(url, "/rooms/dm~ann~bob/messages", jsonOf("data" to jsonOf("text" to "hi"), "ttl" to 3600), tokenOf(url, "bob"))
        val store = MemoryStore()
        val first = Chat(url, store, store, true, null, NineHoursAhead()).connect("ann")
        first.openDirect("bob").stored("hi")
        first.close()
        val second = Chat(url, store, store, true, null, NineHoursAhead())
        assertEquals(listOf("hi"), second.openDirect("bob").messages.value.map { it.text })
        second.connect().close()
        assertEquals(0, renewals)
    }

    @Test fun connectsThroughTheProxyOfTheSystem() = withNode(temporary.root) { url ->
        val silent = listen() // Without the proxy, this address leads to no node.
        silent.use {
            behindProxy(url, null) {
                val chat = Chat("http://127.0.0.1:${silent.localPort}", MemoryStore()).connect("ann")
                chat.open("r").post(Draft("hello"))
                chat.close()
            }
        }
        assertEquals(1, tunnels)
    }

    /** Runs [work] while the system has a proxy, which refuses each CONNECT with [response] unless that is null. */
    private suspend fun behindProxy(url: String, response: String?, work: suspend () -> Unit) {
        val former = ProxySelector.getDefault()
        refusal = response
        listen().use { proxy ->
            thread(isDaemon = true) { runCatching { while (true) relay(proxy.accept(), URI(url).port) } }
            ProxySelector.setDefault(OneProxy(proxy.localPort))
            try {
                work()
            } finally {
                ProxySelector.setDefault(former)
            }
        }
    }

    @Test fun fallbackConnectsDirectlyIfTheProxyRefusesConnect() = withNode(temporary.root) { url ->
        val logger = Logger.getLogger("madang")
        val warnings = AtomicInteger()
        logger.setFilter { false.also { warnings.incrementAndGet() } }
        for (response in listOf("403 Forbidden\r\nContent-Length: 2\r\n\r\nno", "405 Not Allowed\r\n\r\n")) {
            tunnels = 0
            behindProxy(url, response) {
                val chat = Chat(url, MemoryStore(), proxyFallback = true).connect("ann")
                chat.disconnect()
                chat.connect().open("r").post(Draft(response.take(3)))
                chat.close()
            }
            assertEquals(2 to 1, tunnels to warnings.getAndSet(0))
        }
        logger.filter = null
    }

    @Test fun staysOfflineAfterOtherRefusalsOrWithoutFallback() = withNode(temporary.root) { url ->
        for ((status, proxyFallback) in listOf(407 to true, 502 to true, 403 to false, 403 to null)) {
            behindProxy(url, "$status Refused\r\nContent-Length: 0\r\n\r\n") {
                val chat = proxyFallback?.let { Chat(url, MemoryStore(), proxyFallback = it) } ?: Chat(url, MemoryStore())
                chat.logIn("ann", "x")
                chat.resume()
                shows(true) { "status: $status" in "${chat.problem.value}" }
                assertEquals(Status.OFFLINE, chat.status.value)
                chat.close()
            }
        }
    }

    @Test fun failureOfSocksOrATimeoutAllowsNoFallback() {
        for (text in listOf("socks5, none, a => b, status: FORBIDDEN", "http, none, a => b, timeout", "status: 403")) {
            assertEquals(false, ProxyFallback().allows(URI("http://a"), ProxyConnectException(text)))
        }
    }

    @Volatile private var tunnels = 0

    @Volatile private var refusal: String? = null

    private fun relay(client: TcpSocket, port: Int) {
        val node = TcpSocket(client.localAddress, port)
        val input = DataInputStream(client.getInputStream())
        val head = buildString { while (!endsWith("\r\n\r\n")) append(input.readUnsignedByte().toChar()) }
        if (head.startsWith("CONNECT")) {
            tunnels++
            refusal?.let { text -> return node.use { client.use { it.getOutputStream().write("HTTP/1.1 $text".toByteArray()) } } }
            client.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".toByteArray())
        } else {
            node.getOutputStream().write(head.toByteArray())
        }
        for ((from, to) in listOf(client to node, node to client)) {
            thread(isDaemon = true) { runCatching { to.use { from.getInputStream().copyTo(it.getOutputStream()) } } }
        }
    }

    private class OneProxy(private val port: Int) : ProxySelector() {
        override fun select(uri: URI): List<Proxy> {
            val address = InetSocketAddress.createUnresolved("127.0.0.1", port)
            return listOf(if (uri.scheme == "http") Proxy(Proxy.Type.HTTP, address) else Proxy.NO_PROXY)
        }

        override fun connectFailed(uri: URI, address: SocketAddress, error: IOException) = throw error
    }
}
