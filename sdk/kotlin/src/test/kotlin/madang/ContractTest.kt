package madang

import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Deferred
import kotlinx.coroutines.ExperimentalCoroutinesApi
import kotlinx.coroutines.async
import kotlinx.coroutines.test.StandardTestDispatcher
import kotlinx.coroutines.test.TestCoroutineScheduler
import kotlinx.serialization.json.JsonArray
import kotlinx.serialization.json.JsonElement
import kotlinx.serialization.json.JsonObject
import kotlinx.serialization.json.jsonArray
import kotlinx.serialization.json.jsonObject
import madang.api.elementOf
import madang.api.isTrue
import madang.api.json
import madang.api.jsonOf
import madang.api.number
import madang.api.string
import org.junit.Assert.assertEquals
import org.junit.Test
import org.junit.runner.RunWith
import org.junit.runners.Parameterized
import java.io.File
import java.io.IOException
import java.io.InputStream
import java.net.URI
import java.util.concurrent.ConcurrentHashMap

/** Plays the recordings of testdata/contract in simulated time. sdk/DESIGN.md has their format. */
@RunWith(Parameterized::class)
class ContractTest(private val recording: File) {
    @Test fun plays() = play(recording.readText())

    @Test fun playsAboveAFloor() {
        val raised = SEQ.replace(recording.readText()) { it.groupValues[1] + (FLOOR + it.groupValues[2].toLong()) }
        play(raised)
    }

    private fun play(text: String) = Player().play(json.parseToJsonElement(text).jsonObject.getValue("steps").jsonArray)

    companion object {
        /** The SDK replaces a dead connection after a witness, which NetworkTest checks. */
        @JvmStatic
        @Parameterized.Parameters(name = "{0}")
        fun recordings() = File("../../testdata/contract").listFiles()!!.filter { "dead-connection" !in it.name }.sorted()
    }
}

private val SEQ = Regex("(\"(?:seq|head|read|delivered|first|from|to|target|team)\":)([1-9]\\d*)") // team is a room in sync
private val RECORDED_CALLS = listOf("home", "history", "sync", "whoami", "auth.renew")
private const val FLOOR = 22_100_000_000_000 // of a restore in 2027

internal class MemoryStore : Store {
    val values = ConcurrentHashMap<String, String>()

    @Volatile var writtenBytes = 0

    @Volatile var writesLeft = Int.MAX_VALUE // later ones fail

    override fun keys() = ArrayList(values.keys)

    override fun get(key: String) = values[key]

    override fun set(key: String, value: String?) {
        if (writesLeft == 0) throw IOException("the disk has failed")
        writesLeft--
        writtenBytes += (key + value.orEmpty()).toByteArray().size
        if (value == null) values.remove(key) else values[key] = value
    }
}

@OptIn(ExperimentalCoroutinesApi::class)
private class Player {
    val sent = ArrayDeque<JsonObject>()
    val ids = LinkedHashSet<String>()
    val payloads = HashMap<String, String>()
    val store = MemoryStore()
    val actions = ArrayList<Deferred<*>>()
    var saves = false
    var app: App? = null
    lateinit var room: Room
    lateinit var socket: FakeSocket
    lateinit var answer: CompletableDeferred<Pair<String, Boolean>>

    fun nameOf(id: String) = "<id${ids.apply { add(id) }.indexOf(id) + 1}>"

    /** A killed app is one whose scheduler no longer runs. */
    inner class App(private val began: Long) : Platform() {
        val clock = TestCoroutineScheduler()
        override val dispatcher = StandardTestDispatcher(clock)
        val chat = Chat("http://chat.test", store, store, saves, null, this).apply { resume() }

        override fun now() = began + clock.currentTime

        override fun uptime() = clock.currentTime

        override fun randomUpTo(most: Long) = most

        override fun socket(url: String, clientId: String, listener: Socket.Listener) = FakeSocket(clientId, listener).also {
            socket =
                it
        }

        override suspend fun request(
            url: String,
            token: String?,
            type: String,
            body: (() -> InputStream)?,
        ): Pair<String, Boolean> {
            if (url.endsWith("/connect")) return """{"servers":[]}""" to true
            val content = json.parseToJsonElement(body!!().reader().readText())
            sent += jsonOf("http" to "POST ${URI(url).path}", "token" to token, "body" to content)
            answer = CompletableDeferred()
            return answer.await()
        }
    }

    inner class FakeSocket(private val clientId: String, val listener: Socket.Listener) : Socket {
        val connack = CompletableDeferred<Connack>()
        val calls = ArrayList<Pair<String, Long?>>()
        val acks = ArrayList<Pair<String, CompletableDeferred<Puback>>>()
        var isLost = false

        override fun connect(token: String) = connack.also {
            sent += jsonOf("connect" to jsonOf("client_id" to nameOf(clientId), "clean" to true, "password" to token))
        }

        override fun ping() = listener.heard()

        override fun subscribe(filter: String) = CompletableDeferred(Unit).also { sent += jsonOf("subscribe" to filter) }

        override fun unsubscribe(filter: String) = Unit

        override fun publish(topic: String, payload: String, qos: Int): Deferred<Puback> {
            val value = json.parseToJsonElement(payload)
            val call = topic.removePrefix("chat/me/rpc/")
            if (call != topic) {
                if (call in RECORDED_CALLS) {
                    calls += call to value.number("id")
                    sent += jsonOf("call" to call, "params" to value.jsonObject["params"])
                } else {
                    val error = jsonOf("status" to 403, "code" to "forbidden")
                    listener.received("chat/me/reply", "${jsonOf("id" to value.number("id"), "error" to error)}")
                }
                return CompletableDeferred(Puback(0))
            }
            val cid = value.string("cid")?.also { assertEquals(payloads.getOrPut(it) { payload }, payload) }
            val named = if (cid == null) value else value.jsonObject + jsonOf("cid" to nameOf(cid))
            sent += jsonOf("publish" to topic, "qos" to qos, "payload" to named)
            return if (qos == 0) CompletableDeferred(Puback(0)) else CompletableDeferred<Puback>().also { acks += topic to it }
        }

        override fun close(isPlanned: Boolean) {
            if (!isLost) sent += jsonOf((if (isPlanned) "disconnect" else "close") to true)
        }

        fun lose() {
            isLost = true
            listener.lost("dropped")
        }
    }

    fun play(steps: JsonArray) {
        for ((index, step) in steps.withIndex()) {
            val (kind, value) = step.jsonObject.entries.single()
            assertEquals("step $index", value.takeIf { kind == "sent" }, sent.removeFirstOrNull())
            when (kind) {
                "do" -> start(value)
                "received" -> receive(value)
                "drop" -> socket.lose()
                "wait" -> app!!.clock.advanceTimeBy(step.number(kind)!!)
                "shows" -> assertEquals("step $index", value, elementOf(value.jsonObject.mapValues { shown(it.key) }))
            }
            app!!.clock.runCurrent()
            app!!.chat.problem.value?.let { if (it !is MadangException) throw it }
        }
        assertEquals(emptyList<JsonObject>(), sent)
        actions.forEach { it.getCompleted() }
    }

    fun start(step: JsonElement) {
        saves = saves || step.isTrue("saves")
        if (app == null ||
            step.string("action") == "restart"
        ) {
            app = App((app?.now() ?: 1_800_000_000_000) + (step.number("after") ?: 0))
        }
        actions += CoroutineScope(app!!.dispatcher).async { act(app!!.chat, step) }
    }

    suspend fun act(chat: Chat, step: JsonElement) {
        val message = { room.messages.value.first { it.text == step.string("text") } }
        when (val action = step.string("action")) {
            "log_in" -> chat.logIn(step.string("user")!!, step.string("password"), step.string("device"))
            "log_out" -> chat.logOut()
            "foreground" -> chat.resume()
            "background" -> chat.pause()
            "open" -> room = chat.open(step.string("room")!!)
            "send" -> room.send(step.string("text")!!)
            "retry" -> room.retry(message())
            "discard" -> room.discard(message())
            "read" -> room.markRead(room.messages.value.last())
            "type" -> room.type()
            else -> assertEquals("restart", action)
        }
    }

    fun <T> ArrayList<Pair<String, T>>.takeOldest(name: String?) = removeAt(indexOfFirst { it.first == name }).second

    fun receive(recorded: JsonElement) {
        val text = "$recorded".replace(Regex("<id(\\d+)>")) { ids.elementAt(it.groupValues[1].toInt() - 1) }
        val packet = json.parseToJsonElement(text).jsonObject
        val reason = (packet.number("connack") ?: packet.number("reason") ?: 0).toInt()
        val reply = { JsonObject(packet + jsonOf("id" to socket.calls.takeOldest(packet.string("reply")))) }
        val connack = Connack(reason, reconnectJitter = packet["properties"]?.string("reconnect_jitter"))
        if ("status" !in packet) socket.listener.heard()
        when {
            "status" in packet -> answer.complete("${packet["body"]}" to (packet.number("status")!! < 300))
            "connack" in packet -> socket.connack.complete(connack).also { if (reason != 0) socket.lose() }
            "reply" in packet -> socket.listener.received("chat/me/reply", "${reply()}")
            "puback" in packet -> socket.acks.takeOldest(packet.string("puback")).complete(Puback(reason, packet.number("seq")))
            else -> socket.listener.received(packet.string("publish")!!, "${packet["payload"]}")
        }
    }

    fun shown(part: String): Any = when (part) {
        "status" -> app!!.chat.status.value.name.lowercase().replace('_', '-')
        "rooms" -> app!!.chat.rooms.value.map { jsonOf("room" to it.room, "unread" to it.unread, "last" to it.last?.text) }
        else -> room.messages.value.map(::rowOf)
    }

    fun rowOf(message: Message) = jsonOf(
        "seq" to message.seq.takeIf { it > 0 },
        "from" to message.from.user,
        "text" to message.text,
        "edited" to message.isEdited.takeIf { it },
        "deleted" to message.entry.deleted,
        "reactions" to message.entry.reactions,
        "status" to message.delivery.name.lowercase().takeIf { it != "sent" },
        "problem" to message.problem?.code,
    )
}
