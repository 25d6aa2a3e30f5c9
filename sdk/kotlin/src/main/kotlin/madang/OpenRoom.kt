package madang

import kotlinx.coroutines.Job
import kotlinx.coroutines.channels.BufferOverflow
import kotlinx.coroutines.flow.MutableSharedFlow
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.launch
import kotlinx.serialization.json.JsonObject
import madang.api.Calls
import madang.api.Entry
import madang.api.decode
import madang.api.jsonOf
import madang.api.number
import madang.api.string

/** OpenRoom has what the screens of one room show, with the values that nobody stores. */
internal class OpenRoom(val id: String, val timeline: Timeline, val readers: Readers, private val connection: Connection) {
    val filter = "rooms/$id/#"
    val messages = MutableStateFlow(emptyList<Message>())
    val typing = MutableStateFlow(emptySet<String>())
    val problem = MutableStateFlow<MadangException?>(null)
    val presence = RoomPresence()
    val isCurrent = MutableStateFlow(false)
    val cheers = MutableSharedFlow<Map<String, Long>>(0, BUFFERED_CHEERS, BufferOverflow.DROP_OLDEST)
    val details = DetailsSync(id, connection)
    val windows = ArrayList<Window>()
    val threads = ArrayList<MessageThread>()
    val timelines get() = listOf(timeline) + threads.map { it.timeline } + windows
    var screens = 0
    var rewrites: Long? = null // of the last meta
    var reloading: Job? = null
    private var typedAt = Long.MIN_VALUE
    private val streams = HashMap<Long, String>() // the texts so far; a piece can come before its message
    private val asking = HashMap<Long, Job>()

    fun show(unsent: List<Unsent>) {
        messages.value = timeline.messages(unsent).map(::withStream)
        for (thread in threads) thread.show(thread.timeline.messages(unsent).map(::withStream))
        for (window in windows) {
            window.borrow(timeline)
            window.show(window.messages(unsent).map(::withStream))
        }
        problem.value = timeline.refusal.takeUnless { it is MadangException.NotFound && id.startsWith("dm~") }
        isCurrent.value = timeline.isCurrent
    }

    /** Returns the loaded message that has this file. */
    fun messageWith(fileId: String) = timelines.firstNotNullOfOrNull { loaded ->
        (loaded.rows.values.map { it.entry } + loaded.acked).find { entry -> entry.files.orEmpty().any { it.id == fileId } }
    }

    private fun withStream(message: Message): Message {
        val text = streams[message.seq]?.takeIf { message.isStreaming } ?: return message
        return message.copy(entry = message.entry.copy(data = jsonOf("text" to text)))
    }

    fun end() {
        messages.value = emptyList()
        threads.forEach { it.show(emptyList()) }
        windows.forEach { it.shown.clear() }
        readers.shown.value = Receipts()
        readers.members.value = emptyList()
        details.shown.value = RoomDetails()
        isCurrent.value = false
    }

    fun threadMarked(root: Long, read: Long) = timelines.forEach { it.threadMarked(root, read) }

    fun disconnected() {
        typing.value = emptySet()
        presence.disconnected()
        timelines.forEach { it.isCurrent = false }
    }

    /** Never waits for a connection, since a late value is wrong (rule 22 of docs/build/clients.md). */
    fun type() {
        val now = connection.platform.now()
        val link = connection.link?.takeIf { now >= typedAt + TYPING_INTERVAL && !connection.isGuest.value } ?: return
        typedAt = now
        link.notify("rooms/$id/live/typing/${connection.me}", "1")
    }

    fun received(packet: Packet, onChange: () -> Unit) {
        when (packet.kind) {
            "rooms/msg" -> arrived(packet.entry)
            "rooms/tally" -> tallied(packet.event)
            "rooms/presence", "rooms/occupancy" -> presence.received(packet)
            "rooms/receipts" -> readers.received(packet.event)
            "rooms/meta" -> described(packet.event)
            "me/threads" -> threadMarked(packet.event.number("thread") ?: 0, packet.event.number("read") ?: 0)
            "rooms/stream" -> addPiece(packet.event, onChange)
            "rooms/live" -> if (packet.path[3] == "typing") setTyping(packet.path[4], packet.payload != "")
        }
    }

    private fun tallied(tally: JsonObject) {
        tally["reactions"]?.let { all -> timelines.forEach { it.tallied(all.decode()) } }
        tally["annotations"]?.let { all -> timelines.forEach { it.annotated(all.decode()) } }
        tally["cheer"]?.let { cheers.tryEmit(it.decode()) }
    }

    private fun described(meta: JsonObject) {
        readers.hidesHistory = meta.string("history") == "joined"
        details.received(meta)
    }

    private fun arrived(entry: Entry) {
        timelines.forEach { it.arrived(entry) }
        if (entry.type == "system") eventOf(entry.data).also(readers::happened).also(details::happened)
        if (entry.isMessage && entry.silent != true) readers.wrote(entry.from.user)
        setTyping(entry.from.user, false)
        if (entry.type == "edit" || entry.type == "delete") streams.remove(entry.target)
    }

    private fun setTyping(user: String, isTyping: Boolean) {
        if (isTyping && user != connection.me) typing.value += user else typing.value -= user
    }

    private fun addPiece(piece: JsonObject, onChange: () -> Unit) {
        val seq = piece.number("seq") ?: return
        val have = streams[seq].orEmpty().toByteArray()
        val offset = piece.number("offset")?.toInt() ?: 0
        if (offset <= have.size) return grow(seq, String(have, 0, offset) + piece.string("text"))
        val link = connection.link?.takeIf { asking[seq]?.isActive != true } ?: return
        asking[seq] = link.scope.launch {
            runCatching { link.call(Calls.streamGet(room = id, seq = seq)) }.onSuccess { grow(seq, it.text) } // the end has all
            onChange()
        }
    }

    private fun grow(seq: Long, text: String) {
        if (text.length > streams[seq].orEmpty().length) streams[seq] = text
    }
}

private const val TYPING_INTERVAL = 3000L
private const val BUFFERED_CHEERS = 16 // seconds that a slow collector may lag
