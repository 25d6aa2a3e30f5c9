package app

import java.io.Closeable
import java.net.InetSocketAddress
import java.net.ServerSocket
import java.net.Socket
import java.net.URI
import java.util.concurrent.Semaphore
import java.util.concurrent.atomic.AtomicInteger
import kotlin.concurrent.thread

/** Radio is the network of a phone. It leads connections to a node, and counts those of MQTT. */
class Radio(address: URI, private val node: URI) : Closeable {
    private val server = ServerSocket().apply { bind(InetSocketAddress(address.host, address.port)) }
    private val accepting = thread(isDaemon = true) { runCatching { while (true) relay(server.accept()) } }
    private val httpBytes = Semaphore(Int.MAX_VALUE)
    val opened = AtomicInteger()
    val closed = AtomicInteger()

    @Volatile var isOn = true

    /** Lets HTTP requests send only so many more bytes, until the next call. */
    fun allowHttp(bytes: Int = Int.MAX_VALUE) {
        httpBytes.drainPermits()
        httpBytes.release(bytes)
    }

    private fun relay(phone: Socket) = thread(isDaemon = true) {
        var isMqtt = false
        runCatching {
            phone.use {
                if (isOn) {
                    val start = phone.getInputStream().readNBytes(MQTT.length)
                    isMqtt = String(start) == MQTT
                    if (isMqtt) opened.incrementAndGet()
                    forward(start, phone, isMqtt)
                }
            }
        }
        if (isMqtt) closed.incrementAndGet()
    }

    private fun forward(start: ByteArray, phone: Socket, isMqtt: Boolean) = Socket(node.host, node.port).use { upstream ->
        thread(isDaemon = true) { runCatching { phone.use { upstream.getInputStream().copyTo(it.getOutputStream()) } } }
        upstream.getOutputStream().write(start)
        val buffer = ByteArray(DEFAULT_BUFFER_SIZE)
        while (true) {
            val count = phone.getInputStream().read(buffer)
            if (count < 0) break
            if (!isMqtt) httpBytes.acquire(count)
            upstream.getOutputStream().write(buffer, 0, count)
        }
    }

    override fun close() {
        server.close()
        accepting.join() // the port is free only then
    }
}

private const val MQTT = "GET /mqtt"
