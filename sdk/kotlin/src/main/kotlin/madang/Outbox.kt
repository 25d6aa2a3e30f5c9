package madang

import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Job
import kotlinx.coroutines.delay
import kotlinx.coroutines.isActive
import kotlinx.coroutines.launch
import kotlinx.serialization.json.JsonObject
import madang.api.Entry
import madang.api.Problem
import madang.api.Sender
import madang.api.UploadedFile
import madang.api.decode
import madang.api.jsonOf
import madang.api.number
import madang.api.string
import java.util.UUID

/** Outbox stores each item before it sends it, and always sends the same bytes (rules 16 to 20 of docs/build/clients.md). */
internal class Outbox(
    private val scope: CoroutineScope,
    private val connection: Connection,
    owner: Owner,
    ofUser: Section,
    private val onChange: (room: String, stored: Entry?) -> Unit,
) {
    private val saved = ofUser.section("outbox")
    private val pieces = FilePieces(ofUser.section("file"), connection.platform) { scope.isActive }
    private val uploader = Uploader(scope, connection, owner, pieces, this)
    private val copying = HashMap<Long, String>() // rooms by the place of a message whose files are being copied
    private val items = saved.keys().mapNotNull { saved.load<Unsent>(it) }.associateByTo(sortedMapOf()) { it.place }
    private var lastPlace = items.keys.lastOrNull() ?: 0
    private val senders = HashMap<String, Job>() // by room
    private val overtakeTimers = HashMap<String, Job>() // by room
    private var connectedAt = 0L
    private val inFlight = HashMap<CompletableDeferred<Long>, Unsent>()
    val size get() = items.values.count { !it.isRefused }
    val all: Collection<Unsent> get() = items.values

    init {
        pieces.retain(all.flatMap { it.files })
    }

    fun of(room: String) = items.values.filter { it.entry.room == room }

    suspend fun add(room: String, draft: Draft, attachments: List<Attachment>) {
        val type = topicLevel(draft.type)
        require(draft.files.size + attachments.size <= MOST_FILES) { "A message takes at most $MOST_FILES files; send several." }
        val place = ++lastPlace
        copying[place] = room
        try {
            pieces.copy(attachments) { add(room, type, draft.envelope(), draft.files, it, place) }
        } finally {
            copying.remove(place)
            if (scope.isActive) start(room) // After a logout, the connection may belong to another user.
        }
    }

    fun add(
        room: String,
        type: String,
        envelope: JsonObject,
        uploaded: List<UploadedFile> = emptyList(),
        files: List<StoredFile> = emptyList(),
        place: Long = ++lastPlace,
    ) {
        val sent = JsonObject(jsonOf("cid" to "${UUID.randomUUID()}") + envelope)
        val shown = JsonObject(sent - "files").decode<Entry>().copy(
            room = room,
            type = type,
            from = Sender(user = connection.me),
            ts = connection.platform.now(),
            files = uploaded.asItems().ifEmpty { null },
        )
        put(Unsent(place, "$sent", shown, files = files))
        connection.hurry()
    }

    suspend fun read(file: StoredFile) = pieces.contentOf(file).read(0, Int.MAX_VALUE)

    fun retry(item: Unsent) {
        put(item.retried(connection.platform.now()))
        connection.hurry()
    }

    /** Changes an item, unless it has left the outbox. */
    fun update(place: Long, saves: Boolean = true, change: (Unsent) -> Unsent) {
        items[place]?.let { put(change(it), saves) }
    }

    fun remove(item: Unsent, seq: Long? = null) {
        saved.delete("${item.place}")
        items.remove(item.place)
        uploader.abort(item)
        onChange(item.entry.room, seq?.let { item.fullEntry.copy(seq = it, ts = connection.platform.nodeClock.now()) })
        if (item.files.isNotEmpty()) start(item.entry.room) // It may have held back later messages.
        item.files.forEach(pieces::delete)
    }

    /** Removes the items, unless one of them is on its way to the broker. */
    fun cancel(chosen: List<Unsent>): Boolean {
        if (chosen.isEmpty() || chosen.any { it in inFlight.values }) return false
        chosen.forEach { remove(it) }
        return true
    }

    private fun put(item: Unsent, saves: Boolean = true) {
        if (saves) saved.save("${item.place}", item)
        items[item.place] = item
        start(item.entry.room)
        onChange(item.entry.room, null)
    }

    /** Sends the items on a new connection. */
    fun startAll() {
        connectedAt = connection.platform.now()
        connection.identifiedLink?.onClosing = ::startRooms
        startRooms()
    }

    private fun startRooms() = items.values.forEach { start(it.entry.room) }

    /**
     * Returns the item to publish now. An upload is overtaken at once by a change of a stored message, and by a message without files
     * after [OVERTAKE_DELAY] or at a pause. Time without a connection does not count, because no upload runs then.
     */
    private fun next(link: Link, room: String): Unsent? {
        val waiting = of(room).filter { !it.isRefused }
        val first = waiting.firstOrNull() ?: return null
        val followsCopy = copying.any { it.value == room && it.key < first.place }
        if (!first.needsUpload && !followsCopy) return first
        val change = waiting.find { it.entry.target != null }
        val text = waiting.find { it.files.isEmpty() }
        if (change != null || text == null) return change
        val wait = maxOf(first.entry.ts, text.entry.ts, connectedAt) + OVERTAKE_DELAY - connection.platform.now()
        if (wait <= 0 || link.isClosing) return text
        overtakeTimers[room]?.cancel()
        overtakeTimers[room] = link.scope.launch {
            delay(wait)
            start(room)
        }
        return null
    }

    private fun start(room: String) {
        uploader.start(room)
        val link = connection.identifiedLink?.takeIf { senders[room]?.isActive != true } ?: return
        senders[room] = link.scope.launch {
            while (true) {
                val item = next(link, room) ?: break
                try {
                    remove(item, send(link, item))
                } catch (error: MadangException) {
                    put(item.copy(problem = error.problem))
                    if (error.isTemporary) delay(error.retryDelay)
                }
            }
        }
    }

    private suspend fun send(link: Link, item: Unsent): Long {
        item.checkAge(connection.platform.now())
        val payload = item.fullPayload
        val answer = CompletableDeferred<Long>().also { inFlight[it] = item }
        try {
            link.request(item.topic, payload, answer) { answer.complete(it.seq ?: 0) }
            return link.await(answer, payload)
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

private const val MOST_FILES = 10
private const val OVERTAKE_DELAY = 10_000L // max ms for which a message waits for an earlier upload
