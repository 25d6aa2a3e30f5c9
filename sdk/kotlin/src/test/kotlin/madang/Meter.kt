package madang

import java.io.Closeable
import java.io.InputStream
import java.net.URI
import java.util.concurrent.atomic.AtomicInteger
import kotlin.concurrent.thread
import java.net.Socket as TcpSocket

/** Meter leads all connections of a chat to one node, and counts their bytes in both directions. Its link can break. */
internal class Meter(private val node: String, private val breaksAfter: Int = Int.MAX_VALUE) :
    Platform(),
    Closeable {
    private val server = listen()
    private val address = "http://127.0.0.1:${server.localPort}"
    private val bytes = AtomicInteger()
    val breaks = AtomicInteger()
    private val open = AtomicInteger()

    init {
        thread(isDaemon = true) { runCatching { while (true) relay(server.accept()) } }
    }

    /** Waits for the end of all connections, and returns their bytes since the last call. */
    suspend fun take(): Int {
        shows(0) { open.get() }
        return bytes.getAndSet(0)
    }

    private fun relay(client: TcpSocket) {
        val upstream = TcpSocket(server.inetAddress, URI(node).port)
        open.addAndGet(2)
        for ((from, to) in listOf(client to upstream, upstream to client)) {
            thread(isDaemon = true) {
                runCatching { to.use { copy(from, it) } }
                open.decrementAndGet()
            }
        }
    }

    private fun copy(from: TcpSocket, to: TcpSocket) {
        val buffer = ByteArray(32 * 1024)
        while (true) {
            val size = from.getInputStream().read(buffer)
            if (size < 0) return
            if (bytes.addAndGet(size) % breaksAfter < size) {
                breaks.incrementAndGet()
                return
            }
            to.getOutputStream().write(buffer, 0, size)
        }
    }

    override fun socket(url: String, clientId: String, listener: Socket.Listener): Socket =
        super.socket(address, clientId, listener)

    override suspend fun request(url: String, token: String?, type: String, body: (() -> InputStream)?) =
        super.request("$address/api/${url.substringAfter("/api/")}", token, type, body)

    override fun close() = server.close()
}
