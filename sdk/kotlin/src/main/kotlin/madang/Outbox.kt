package madang

import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.Job
import kotlinx.coroutines.delay
import kotlinx.coroutines.launch
import kotlinx.serialization.Serializable
import kotlinx.serialization.json.JsonObject
import madang.api.Entry
import madang.api.EntryFilesItem
import madang.api.Problem
import madang.api.Sender
import madang.api.decode
import madang.api.jsonOf
import madang.api.number
import madang.api.string
import java.util.UUID

/** Unsent is a message, or a change of one, that the broker has not stored. */
@Serializable
internal data class Unsent(val place: Long, val payload: String, val entry: Entry, val problem: Problem? = null) {
    val isRefused get() = problem?.toException()?.isTemporary == false || problem?.code == "internal"
    val topic get() = "rooms/${entry.room}/send/${entry.type}"
}

/** Outbox stores each item before it sends it, and always sends the same bytes (rules 16 to 20 of docs/build/clients.md). */
internal class Outbox(
    private val connection: Connection,
    private val saved: Section,
    private val onChange: (room: String, stored: Entry?) -> Unit,
) {
    private val items = saved.keys().mapNotNull { saved.load<Unsent>(it) }.associateByTo(sortedMapOf()) { it.place }
    private var lastPlace = items.keys.lastOrNull() ?: 0
    private val senders = HashMap<String, Job>() // by room
    private val inFlight = HashMap<CompletableDeferred<Long>, Unsent>()
    val size get() = items.values.count { !it.isRefused }

    fun of(room: String) = items.values.filter { it.entry.room == room }

    fun add(room: String, type: String, envelope: JsonObject, files: List<EntryFilesItem>? = null) {
        val sent = JsonObject(jsonOf("cid" to "${UUID.randomUUID()}") + envelope)
        val shown = JsonObject(sent - "files").decode<Entry>()
            .copy(room = room, type = type, from = Sender(user = connection.me), ts = connection.platform.now(), files = files)
        put(Unsent(++lastPlace, "$sent", shown))
        connection.hurry()
    }

    fun retry(item: Unsent) {
        put(item.copy(problem = null, entry = item.entry.copy(ts = connection.platform.now())))
        connection.hurry()
    }

    fun remove(item: Unsent, seq: Long? = null) {
        saved.delete("${item.place}")
        items.remove(item.place)
        onChange(item.entry.room, seq?.let { item.entry.copy(seq = it, ts = connection.platform.nodeClock.now()) })
    }

    /** Removes the items, unless one of them is on its way to the broker. */
    fun cancel(chosen: List<Unsent>): Boolean {
        if (chosen.isEmpty() || chosen.any { it in inFlight.values }) return false
        chosen.forEach { remove(it) }
        return true
    }

    private fun put(item: Unsent) {
        saved.save("${item.place}", item)
        items[item.place] = item
        start(item.entry.room)
        onChange(item.entry.room, null)
    }

    fun startAll() = items.values.forEach { start(it.entry.room) }

    private fun start(room: String) {
        val link = connection.identifiedLink?.takeIf { senders[room]?.isActive != true } ?: return
        senders[room] = link.scope.launch {
            while (true) {
                val item = of(room).find { !it.isRefused } ?: break
                try {
                    remove(item, send(link, item))
                } catch (error: MadangException) {
                    put(item.copy(problem = error.problem))
                    if (error.isTemporary) delay((error.problem.retryAfter ?: 2) * 1000)
                }
            }
        }
    }

    private suspend fun send(link: Link, item: Unsent): Long {
        if (connection.platform.now() - item.entry.ts > DEDUPE_WINDOW) {
            throw failure(400, "too_old", "The message has waited for 72 hours; check whether it has arrived.")
        }
        val answer = CompletableDeferred<Long>().also { inFlight[it] = item }
        try {
            link.request(item.topic, item.payload, answer) { answer.complete(it.seq ?: 0) }
            return link.await(answer, item.payload)
        } finally {
            inFlight.remove(answer)
        }
    }

    fun received(packet: Packet) {
        if (packet.kind != "me/ack" && packet.kind != "me/error") return
        val event = packet.event
        val (answer) = inFlight.entries.find { (_, item) ->
            event.string("cid")?.equals(item.entry.cid) ?: (event.string("topic")?.substringAfter("/") == item.topic)
        } ?: return
        when (packet.kind) {
            "me/ack" -> answer.complete(event.number("seq") ?: 0)
            else -> answer.completeExceptionally(event.decode<Problem>().toException())
        }
    }
}

private const val DEDUPE_WINDOW = 72 * 3_600_000
