package madang

import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineExceptionHandler
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Deferred
import kotlinx.coroutines.SupervisorJob
import kotlinx.coroutines.cancel
import kotlinx.coroutines.delay
import kotlinx.coroutines.job
import kotlinx.coroutines.launch
import kotlinx.coroutines.selects.select
import kotlinx.coroutines.withTimeoutOrNull
import kotlinx.serialization.json.JsonArray
import kotlinx.serialization.json.JsonObject
import kotlinx.serialization.json.decodeFromJsonElement
import kotlinx.serialization.json.jsonObject
import madang.api.Call
import madang.api.Calls
import madang.api.Entry
import madang.api.Problem
import madang.api.decode
import madang.api.json
import madang.api.jsonOf
import madang.api.number
import madang.api.string
import java.util.UUID

/** Packet is a received PUBLISH. Its path has the levels of the topic after the namespace. */
internal class Packet(val path: List<String>, val payload: String) {
    /** Such as me/ack, or rooms/msg without the room. */
    val kind = "${path[0]}/${path.getOrNull(if (path[0] == "me") 1 else 2)}"
    val event by lazy { runCatching { json.parseToJsonElement(payload).jsonObject }.getOrDefault(jsonOf()) }
    val entry by lazy { event.decode<Entry>() }
    val room get() = if (path[0] == "rooms") path[1] else event.string("room")
}

/** Link is one connection, with the work that ends with it (rules 5, 7 and 8 of docs/clients.md). */
internal class Link(
    parent: CoroutineScope,
    platform: Platform,
    url: String,
    val namespace: String,
    val overHttp: suspend (Call<*>) -> JsonObject,
    val onPacket: (Packet) -> Unit,
) : Socket.Listener {
    /** Has the reason, or null after a planned end. */
    val closed = CompletableDeferred<Throwable?>()

    /** After a failure of its work, the next connection starts afresh. */
    val scope = CoroutineScope(
        platform.dispatcher + SupervisorJob(parent.coroutineContext.job) + CoroutineExceptionHandler { _, error -> close(error) },
    )
    private val socket = platform.socket(url, "${UUID.randomUUID()}", this)
    private val replies = HashMap<Long?, CompletableDeferred<JsonObject>>()
    private val subscriptions = HashMap<String, Deferred<Unit>>()
    private var refusal: MadangException? = null // the newest of a call without a reply
    private var lastId = 0L
    private var waiting = 0
    var closesWhenIdle = false
        set(closes) {
            field = closes
            closeIfIdle()
        }

    suspend fun open(token: String) = await(socket.connect(token))

    fun close(reason: Throwable? = null) {
        if (!closed.complete(reason)) return
        socket.close(isPlanned = reason == null)
        scope.cancel()
    }

    private fun closeIfIdle() {
        if (closesWhenIdle) scope.launch { if (closesWhenIdle && waiting == 0) close() } // after the first step of new work
    }

    /** Waits for an answer, and closes the connection if none comes in time. */
    suspend fun <T> await(answer: Deferred<T>, ms: Long = 15_000): T {
        waiting++
        try {
            withTimeoutOrNull(ms) { select { for (job in listOf(answer, closed)) job.onJoin {} } }
        } finally {
            waiting--
            closeIfIdle()
        }
        if (answer.isCompleted) return answer.await()
        close(offline("the connection is silent"))
        throw closed.await() as? MadangException.Unavailable ?: offline("the connection has ended")
    }

    fun check() = scope.launch { call(Calls.whoami(), 5000) }

    /** Waits for the SUBACKs, because the HiveMQ client can send a later PUBLISH before a SUBSCRIBE. */
    suspend fun subscribe(filters: List<String>) =
        filters.map { subscriptions.getOrPut(it) { socket.subscribe("$namespace/$it") } }.forEach { await(it) }

    fun unsubscribe(filter: String) {
        if (subscriptions.remove(filter) != null) socket.unsubscribe("$namespace/$filter")
    }

    /** Publishes at QoS 0. A pause waits until the packet is written. */
    fun notify(topic: String, payload: String) {
        val written = socket.publish("$namespace/$topic", payload, 0)
        scope.launch { await(written) }
    }

    /** Publishes at QoS 1, and fails the answer after a refusal. */
    fun <T> request(topic: String, payload: String, answer: CompletableDeferred<T>, onAck: (Puback) -> Unit = {}) {
        val puback = socket.publish("$namespace/$topic", payload, 1)
        scope.launch {
            try {
                val ack = puback.await()
                if (ack.reason < 0x80) return@launch onAck(ack)
                delay(500) // me/error has the code, and the HiveMQ client can report it after the PUBACK
                throw refusal.takeIf { topic.startsWith("me/rpc/") } ?: offline("a PUBACK has the reason ${ack.reason}")
            } catch (error: MadangException) {
                answer.completeExceptionally(error)
            }
        }
    }

    suspend fun <T> call(call: Call<T>, ms: Long = 15_000): T {
        val id = ++lastId
        val answer = CompletableDeferred<JsonObject>().also { replies[id] = it }
        try {
            request("me/rpc/${call.name}", jsonOf("id" to id, "params" to call.params).toString(), answer)
            val reply = await(answer, ms)
            reply["error"]?.let { throw it.decode<Problem>().toException() }
            val result = reply.getValue("result")
            val isCut = (call.name == "history" || call.name == "sync") && omitsEntry(result.jsonObject)
            return json.decodeFromJsonElement(call.result, if (isCut) overHttp(call) else result)
        } finally {
            replies.remove(id)
        }
    }

    override fun received(topic: String, payload: String) {
        scope.launch {
            val packet = Packet(topic.split("/").drop(1), payload)
            val isAboutCall = packet.kind == "me/error" && "/me/rpc/" in packet.event.string("topic").orEmpty()
            if (isAboutCall) refusal = packet.event.decode<Problem>().toException()
            if (packet.kind == "me/reply") replies[packet.event.number("id")]?.complete(packet.event) else onPacket(packet)
        }
    }

    override fun lost(reason: Any?) {
        scope.launch { close(offline(reason)) }
    }
}

/** Reports whether a page, or a room of sync, has an entry that was too large for a reply. */
private fun omitsEntry(part: JsonObject): Boolean =
    "omitted" in part || ((part["rooms"] ?: part["messages"]) as? JsonArray).orEmpty().any { omitsEntry(it.jsonObject) }
