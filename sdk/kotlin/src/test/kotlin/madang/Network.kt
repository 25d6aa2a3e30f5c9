package madang

import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.launch
import kotlinx.coroutines.test.StandardTestDispatcher
import kotlinx.coroutines.test.TestScope
import kotlinx.coroutines.test.runTest
import kotlinx.coroutines.withTimeout
import kotlinx.serialization.json.JsonElement
import kotlinx.serialization.json.jsonObject
import madang.api.json
import madang.api.jsonOf
import madang.api.number
import madang.api.string
import java.io.InputStream
import kotlin.io.encoding.Base64

/** A FULL node refuses only MQTT. */
internal enum class State { UP, DOWN, SILENT, FULL }

internal class Node(var lineage: String = "original", var state: State = State.UP, var isBehind: Boolean = false) {
    val secrets = ArrayList<String>() // the logins and tokens that it has got
    var hasChanges = false
    var healthChecks = 0
    var reference = "" // A full node sends this server reference.
    var refusal: Connack? = null
    var queueTime = 0L // A handshake waits this long.
    var stallsStarts = false // The node reads nothing after a CONNECT.
    var awaitsRestore = false
    var hasAppend = true // false if a proxy refuses PUT
    var surveys = 0
    val stored = LinkedHashSet<String>()
}

/** Runs a test for at most a simulated day. */
internal fun simulated(test: suspend Network.() -> Unit) = runTest {
    val network = Network(this)
    try {
        withTimeout(86_400_000) { network.test() }
    } finally {
        network.chats.forEach { it.close() }
    }
}

/** Network has nodes behind a link with delay and bandwidth, in simulated time. */
@OptIn(kotlinx.coroutines.ExperimentalCoroutinesApi::class)
internal class Network(private val test: TestScope) : Platform() {
    override val dispatcher = StandardTestDispatcher(test.testScheduler)
    override val blocking get() = dispatcher
    var roundTrip = 400L
    var kbit = Int.MAX_VALUE
    val a = Node()
    val nodes = linkedMapOf("http://a" to a)
    val store = MemoryStore()
    val chats = ArrayList<Chat>()
    val sockets = ArrayList<Wire>()
    var page = emptyList<JsonElement>()
    var ignoredCall: String? = null
    val results = HashMap<String, (params: JsonElement) -> JsonElement>() // These answer the calls with their names.
    var onPart: (part: JsonElement) -> JsonElement = { error("the test expects no upload in parts") }

    /** Starts the app with the stored data. */
    fun start(vararg urls: String = arrayOf("http://a"), issuer: (suspend () -> String)? = null) =
        Chat(urls.toList(), store, store, true, issuer, this).also { chats += it }.apply { resume() }

    suspend fun Chat.online() = apply { status.first { it == Status.ONLINE } }

    suspend fun Chat.loggedIn() = apply { logIn("ann", "password") }.online()

    /** Returns when the outbox is empty. */
    suspend fun Chat.post(text: String) {
        open("r").use { it.send(text) }
        unsent.first { it == 0 }
    }

    fun cut() = sockets.forEach { it.isDead = true }

    fun setBehind(node: Node, isBehind: Boolean) {
        node.isBehind = isBehind
        sockets.filter { it.node == node }.forEach { it.reportBehind() }
    }

    override fun now() = 1_800_000_000_000 + uptime()

    override fun uptime() = test.testScheduler.currentTime

    override fun randomUpTo(most: Long) = most

    private suspend fun opens(node: Node): Boolean {
        if (node.state == State.SILENT) awaitCancellation()
        delay(roundTrip)
        return node.state != State.DOWN
    }

    override suspend fun request(url: String, token: String?, type: String, body: (() -> InputStream)?): Pair<String, Boolean> {
        val node = nodes.getValue(url.substringBefore("/api"))
        if (url.endsWith("/connect")) node.surveys++
        if (!opens(node)) throw offline("refused")
        delay(roundTrip)
        val servers = nodes.filterValues { it == node || !node.isBehind }.keys.map { jsonOf("ws" to "ws${it.drop(4)}/mqtt") }
        if (url.endsWith("/connect")) return "${jsonOf("servers" to servers, "lineage" to node.lineage.ifEmpty { null })}" to true
        val isCheck = url.endsWith("/health?check=leader")
        if (isCheck) node.healthChecks++
        if (node.isBehind) return "${jsonOf("code" to "no_quorum", "status" to 503)}" to false
        if (isCheck) return "${jsonOf("status" to "ok")}" to true
        if (node.awaitsRestore && url.endsWith("/auth/renew")) {
            return "${jsonOf("code" to "no_quorum", "status" to 503, "retry_after" to 10)}" to false
        }
        if (url.endsWith("/uploads")) {
            val part = body!!().reader().readText()
            delay(part.length * 8L / kbit)
            return onPart(json.parseToJsonElement(part)).let { "$it" to (it.string("code") == null) }
        }
        if ("/uploads?" in url) {
            if (!node.hasAppend) return "${jsonOf("code" to "unsupported", "status" to 405)}" to false
            val data = body!!().readBytes()
            delay(data.size * 8L / kbit)
            val query = url.substringAfter("?").split("&").map { it.substringBefore("=") to it.substringAfter("=") }
            val part = jsonOf(*query.toTypedArray(), "data" to Base64.encode(data))
            return onPart(part).let { "$it" to (it.string("code") == null) }
        }
        node.secrets += url.substringAfterLast("/").substringBefore("?")
        return "${jsonOf("token" to "token", "renewal" to "renewal", "expires_at" to now() + 3_600_000)}" to true
    }

    override fun socket(url: String, clientId: String, listener: Socket.Listener) =
        Wire(nodes.getValue(url), listener).also { sockets += it }

    inner class Wire(val node: Node, val listener: Socket.Listener) : Socket {
        val sent = ArrayList<String>()
        val filters = ArrayList<String>()
        val openedAt = uptime()
        var isDead = false
        private val freeAt = hashMapOf(true to 0L, false to 0L)

        private fun carry(isUp: Boolean, size: Int, then: () -> Unit) {
            for (start in 0 until size step SEGMENT) {
                val gone = maxOf(freeAt.getValue(isUp), uptime()) + minOf(SEGMENT, size - start) * 8 / kbit
                freeAt[isUp] = gone
                val due = gone + roundTrip / 2
                test.backgroundScope.launch {
                    delay(due - uptime())
                    if (isDead || node.state == State.SILENT) return@launch
                    if (!isUp) listener.heard()
                    if (start + SEGMENT >= size) then()
                }
            }
        }

        private fun echo(then: () -> Unit) = carry(true, 1) { carry(false, 1, then) }

        fun deliver(topic: String, payload: String) = carry(false, payload.length) { listener.received("chat/$topic", payload) }

        fun reportBehind() = deliver("me/node", "${jsonOf("behind" to node.isBehind)}")

        override fun connect(token: String) = CompletableDeferred<Connack>().apply {
            test.backgroundScope.launch {
                if (!opens(node)) return@launch listener.lost("refused")
                delay(roundTrip + node.queueTime) // for WebSocket
                node.secrets += token
                val reason = if (node.state == State.FULL) 0x9C else 0
                val connack = Connack(reason, server = node.reference, lineage = node.lineage, hasChanges = node.hasChanges)
                echo {
                    isDead = node.stallsStarts
                    complete(node.refusal ?: connack)
                }
            }
        }

        override fun ping() {
            sent += "ping"
            echo {}
        }

        override fun subscribe(filter: String) = CompletableDeferred<Unit>().apply {
            filters += filter
            if (filter == "chat/me/#" && node.isBehind) reportBehind()
            echo { complete(Unit) }
        }

        override fun unsubscribe(filter: String) = Unit

        override fun publish(topic: String, payload: String, qos: Int) = CompletableDeferred<Puback>().apply {
            val name = topic.substringAfterLast("/").also { sent += it }
            val request = json.parseToJsonElement(payload).jsonObject
            carry(true, payload.length) {
                if (name == "text") node.stored += request.getValue("data").string("text")!!
                carry(false, 1) { complete(Puback(0, 100L + node.stored.size)) }
                if (name != "text" && name != ignoredCall) reply(name, request.number("id"), request["params"] ?: jsonOf())
            }
        }

        private fun reply(name: String, id: Long?, params: JsonElement) {
            val result = when (name) {
                in results -> results.getValue(name)(params)
                "home" -> jsonOf("user" to jsonOf("user" to "ann"))
                "history" -> jsonOf("messages" to page, "head" to page.size)
                else -> jsonOf("user" to "ann")
            }
            val reply = "${jsonOf("id" to id, "result" to result)}"
            carry(false, reply.length) { listener.received("chat/me/reply", reply) }
        }

        override fun close(isPlanned: Boolean) {
            isDead = true
        }
    }
}

private const val SEGMENT = 1400
