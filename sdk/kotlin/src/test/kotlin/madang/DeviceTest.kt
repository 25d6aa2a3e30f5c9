package madang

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
        val former = ProxySelector.getDefault()
        val proxy = listen()
        val silent = listen() // Without the proxy, this address leads to no node.
        thread(isDaemon = true) { runCatching { while (true) relay(proxy.accept(), URI(url).port) } }
        try {
            ProxySelector.setDefault(OneProxy(proxy.localPort))
            val chat = Chat("http://127.0.0.1:${silent.localPort}", MemoryStore()).connect("ann")
            chat.open("r").post(Draft("hello"))
            chat.close()
            assertEquals(1, tunnels)
        } finally {
            ProxySelector.setDefault(former)
            listOf(proxy, silent).forEach { it.close() }
        }
    }

    @Volatile private var tunnels = 0

    private fun relay(client: TcpSocket, port: Int) {
        val node = TcpSocket(client.localAddress, port)
        val input = DataInputStream(client.getInputStream())
        val head = buildString { while (!endsWith("\r\n\r\n")) append(input.readUnsignedByte().toChar()) }
        if (head.startsWith("CONNECT")) {
            tunnels++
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
