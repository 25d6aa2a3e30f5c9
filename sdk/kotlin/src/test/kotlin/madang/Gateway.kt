package madang

import com.sun.net.httpserver.HttpExchange
import com.sun.net.httpserver.HttpServer
import java.io.Closeable
import java.net.HttpURLConnection
import java.net.InetSocketAddress
import java.net.URI
import java.util.concurrent.CopyOnWriteArrayList

/** Gateway is a reverse proxy that buffers requests. It answers with an HTML page if [refusal] returns a status. */
internal class Gateway(private val node: String, private val refusal: (method: String, size: Int) -> Int?) : Closeable {
    private val server = HttpServer.create(InetSocketAddress("127.0.0.1", 0), 0)
    val url = "http://127.0.0.1:${server.address.port}"
    val refused = CopyOnWriteArrayList<Int>() // the sizes of the refused bodies

    init {
        server.createContext("/", ::serve)
        server.start()
    }

    private fun serve(exchange: HttpExchange) {
        val body = exchange.requestBody.readBytes()
        val status = refusal(exchange.requestMethod, body.size)
        if (status != null) {
            refused += body.size
            return respond(exchange, status, "text/html", "<h1>Refused</h1>".toByteArray())
        }
        val http = URI("$node${exchange.requestURI}").toURL().openConnection() as HttpURLConnection
        http.requestMethod = exchange.requestMethod
        for (name in listOf("Authorization", "Content-Type")) {
            exchange.requestHeaders.getFirst(name)?.let { http.setRequestProperty(name, it) }
        }
        http.doOutput = exchange.requestMethod != "GET"
        if (http.doOutput) http.outputStream.write(body)
        respond(exchange, http.responseCode, http.contentType, (http.errorStream ?: http.inputStream).use { it.readBytes() })
    }

    private fun respond(exchange: HttpExchange, status: Int, type: String, body: ByteArray) {
        exchange.responseHeaders.add("Content-Type", type)
        exchange.sendResponseHeaders(status, body.size.toLong())
        exchange.responseBody.use { it.write(body) }
    }

    override fun close() = server.stop(0)
}
