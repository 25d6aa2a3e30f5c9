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
import kotlinx.serialization.json.JsonArray
import kotlinx.serialization.json.JsonObject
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
    val entry by lazy { Entry.serializer().decodeOrNull(event) ?: Entry() }
    val room get() = if (path[0] == "rooms") path[1] else event.string("room")
}

/** Link is one connection, with the work that ends with it (rules 5, 7 and 8 of docs/build/clients.md). */
internal class Link(
    parent: CoroutineScope,
    platform: Platform,
    api: Api,
    val url: String,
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
    val pulse = Pulse(platform, api, socket::ping)
    private val replies = HashMap<Long?, CompletableDeferred<JsonObject>>()
    private val subscriptions = HashMap<String, Deferred<Unit>>()
    private var refusal: MadangException? = null // the newest of a call without a reply
    private var lastId = 0L
    private var waiting = 0
    var referral: Referral? = null
        private set
    var wasLostWhileIdle = false // The node or the network has closed it, and no answer was due.
        private set
    var wasDenied = false // The node has refused a PUBLISH as not authorized.
        private set
    var closesWhenIdle = false
        set(closes) {
            field = closes
            isClosing = false
            closeIfIdle()
        }
    var isClosing = false // A pause has found the link idle, and waits only for the work that onClosing has started.
        private set
    var onClosing = {}

    suspend fun open(token: String): Connack {
        val connack = socket.connect(token)
        scope.launch {
            pulse.watch(connack)
            close(offline("the connection is silent"))
        }
        return awaitOrEnd(connack)
    }

    fun close(reason: Throwable? = null) {
        if (!closed.complete(reason)) return
        socket.close(isPlanned = reason == null)
        scope.cancel()
    }

    private fun closeIfIdle() {
        if (closesWhenIdle) scope.launch { if (closesWhenIdle && waiting == 0) finish() } // after the first step of new work
    }

    private fun finish() {
        if (isClosing) return close()
        isClosing = true
        onClosing()
        waiting++ // until that work has taken its first step
        scope.launch {
            waiting--
            closeIfIdle()
        }
    }

    /** Waits for the answer to a published payload, as long as the connection lives. */
    suspend fun <T> await(answer: Deferred<T>, request: String) =
        pulse.expecting(request.toByteArray().size) { awaitOrEnd(answer) }

    private suspend fun <T> awaitOrEnd(answer: Deferred<T>): T {
        waiting++
        try {
            select { for (job in listOf(answer, closed)) job.onJoin {} }
        } finally {
            waiting--
            closeIfIdle()
        }
        if (answer.isCompleted) return answer.await()
        throw closed.await() as? MadangException.Unavailable ?: offline("the connection has ended")
    }

    /** Waits for the SUBACKs, because the HiveMQ client can send a later PUBLISH before a SUBSCRIBE. */
    suspend fun subscribe(filters: List<String>) = startSubscriptions(filters).forEach { if (!it.isCompleted) await(it, "") }

    fun startSubscriptions(filters: List<String>) =
        filters.map { subscriptions.getOrPut(it) { socket.subscribe(withNamespace(it)) } }

    private fun withNamespace(filter: String): String {
        val levels = filter.split("/").toMutableList()
        levels.add(if (levels[0] == SINCE) 2 else 0, namespace)
        return levels.joinToString("/")
    }

    fun unsubscribe(filter: String) {
        if (subscriptions.remove(filter) != null) socket.unsubscribe("$namespace/$filter")
    }

    /** Publishes at QoS 0. A pause waits until the packet is written. */
    fun notify(topic: String, payload: String) {
        val written = socket.publish("$namespace/$topic", payload, 0)
        scope.launch { awaitOrEnd(written) }
    }

    /** Publishes at QoS 1, and fails the answer after a refusal. */
    fun <T> request(topic: String, payload: String, answer: CompletableDeferred<T>, onAck: (Puback) -> Unit = {}) {
        val puback = socket.publish("$namespace/$topic", payload, 1)
        scope.launch {
            try {
                val ack = puback.await()
                if (ack.reason < 0x80) return@launch onAck(ack)
                if (ack.reason == NOT_AUTHORIZED) wasDenied = true
                delay(ERROR_WAIT) // me/error has the code, and the HiveMQ client can report it after the PUBACK
                throw refusal.takeIf { topic.startsWith("me/rpc/") } ?: offline("a PUBACK has the reason ${ack.reason}")
            } catch (error: MadangException) {
                answer.completeExceptionally(error)
            }
        }
    }

    suspend fun <T> call(call: Call<T>): T {
        val id = ++lastId
        val answer = CompletableDeferred<JsonObject>().also { replies[id] = it }
        val payload = jsonOf("id" to id, "params" to call.params).toString()
        val patience = RESPONSE_TIME + pulse.sendingTime + payload.toByteArray().size / SLOWEST_LINK
        val overdue = scope.launch {
            delay(patience)
            call(Calls.whoami()) // until a later call has its reply, this one's may be on a slow way down
            answer.completeExceptionally(offline("the call has no reply"))
        }
        try {
            request("me/rpc/${call.name}", payload, answer)
            val reply = await(answer, payload)
            reply["error"]?.let { throw it.decode<Problem>().toException() }
            val result = reply.getValue("result")
            val isCut = (call.name == "history" || call.name == "sync") && omitsEntry(result.jsonObject)
            return call.result.decodeReadable(if (isCut) overHttp(call) else result)
        } finally {
            overdue.cancel()
            replies.remove(id)
        }
    }

    /** Makes a call for which no user waits. It repeats after a temporary refusal, and returns null after another. */
    suspend fun <T> callOrNull(call: Call<T>): T? = callWithRetries(call).getOrNull()

    /** Retries a call after a temporary refusal, and returns any other as a failure. */
    suspend fun <T> callWithRetries(call: Call<T>): Result<T> {
        while (true) {
            try {
                return Result.success(call(call))
            } catch (error: MadangException) {
                if (!error.isTemporary || error.code in listOf("internal", "unsupported")) return Result.failure(error)
                delay(error.retryDelay)
            }
        }
    }

    override fun heard() {
        scope.launch { pulse.heard() }
    }

    override fun received(topic: String, payload: String) {
        scope.launch {
            val packet = Packet(topic.split("/").drop(1), payload)
            if (packet.kind == "rooms/msg" && !packet.entry.isWellFormed) return@launch
            val isAboutCall = packet.kind == "me/error" && "/me/rpc/" in packet.event.string("topic").orEmpty()
            if (isAboutCall) refusal = packet.event.decode<Problem>().toException()
            if (packet.kind == "me/reply") replies[packet.event.number("id")]?.complete(packet.event) else onPacket(packet)
        }
    }

    override fun lost(reason: Any?) {
        scope.launch {
            wasLostWhileIdle = pulse.isIdle
            closeBecause(reason)
        }
    }

    fun closeBecause(reason: Any?) {
        referral = reason as? Referral
        close(reason as? MadangException ?: offline(reason))
    }
}

/** Reports whether a page, or a room of sync, has an entry that was too large for a reply. */
private fun omitsEntry(part: JsonObject): Boolean {
    val items = (part["rooms"] ?: part["messages"]) as? JsonArray
    return "omitted" in part || items.orEmpty().any { it is JsonObject && omitsEntry(it) }
}

private const val NOT_AUTHORIZED = 0x87
private const val ERROR_WAIT = 500L
