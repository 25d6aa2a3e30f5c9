package madang

import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.cancelChildren
import kotlinx.coroutines.delay
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withTimeoutOrNull
import kotlinx.serialization.json.JsonObject
import madang.api.jsonOf
import madang.api.string
import org.junit.Assert.assertEquals
import org.junit.Assume.assumeTrue
import java.io.File
import java.net.InetAddress
import java.net.ServerSocket
import java.net.URI

internal val binary = File(System.getenv("MADANG") ?: "../../bin/madang")

/** Waits until [read] returns the wanted value. */
internal suspend fun <T> shows(want: T, read: suspend () -> T) {
    withTimeoutOrNull(120_000) { while (read() != want) delay(20) } ?: assertEquals(want, read())
}

internal fun listen() = ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"))

/** Runs the work beside a node of the binary, and then kills the node. */
internal fun <T> withNode(dir: File, vararg settings: String, work: suspend CoroutineScope.(url: String) -> T): T {
    assumeTrue("it needs the binary of make build", binary.exists())
    val sockets = listOf("web", "ops", "mqtt").associateWith { listen() }
    val at = sockets.mapValues { (_, socket) -> socket.use { "127.0.0.1:${it.localPort}" } }
    val flags = (SETTINGS + settings + at.map { "listeners.${it.key}.bind=${it.value}" }).map { "--set=$it" }
    val node = ProcessBuilder(listOf("$binary", "serve", "--dev", "--data-dir=$dir") + flags)
        .redirectErrorStream(true).redirectOutput(File("target/node.log")).start()
    try {
        return runBlocking {
            shows(true) { runCatching { URI("http://${at["ops"]}/readyz").toURL().readText() }.isSuccess }
            work("http://${at["web"]}").also { coroutineContext.cancelChildren() }
        }
    } finally {
        node.destroyForcibly().waitFor()
    }
}

internal suspend fun post(url: String, path: String, body: JsonObject, token: String? = null) =
    Platform().let { Api(Nodes(listOf(url), it), it) }.post(path, body, token)

internal suspend fun tokenOf(url: String, user: String) =
    post(url, "/auth/login", jsonOf("user" to user, "password" to "x")).string("token")

internal suspend fun Chat.connect(user: String? = null) = apply {
    if (user != null) logIn(user, "x")
    resume()
    shows(Status.ONLINE) { status.value }
}

internal suspend fun Chat.disconnect() {
    pause()
    shows(Status.PAUSED) { status.value }
}

/** Waits until the room shows a stored message with this text. */
internal suspend fun Room.stored(text: String): Message {
    val find = { messages.value.find { it.text == text && it.entry.n > 0 && it.delivery == Delivery.SENT } }
    shows(text) { find()?.text }
    return find()!!
}

internal suspend fun Room.post(draft: Draft) = send(draft).let { stored(draft.text!!) }

private val SETTINGS = listOf("node.name=n1", "limits.disk_reserve=0", "auth.renewal_ttl=36500d", "auth.login_ttl=1h")
