package madang

import kotlinx.coroutines.Job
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
internal class OpenRoom(val id: String, val timeline: Timeline, private val connection: Connection) {
    val filter = "rooms/$id/#"
    val messages = MutableStateFlow(emptyList<Message>())
    val typing = MutableStateFlow(emptySet<String>())
    val problem = MutableStateFlow<MadangException?>(null)
    var screens = 0
    private var typedAt = Long.MIN_VALUE
    private val streams = HashMap<Long, String>() // the texts so far; a piece can come before its message
    private val asking = HashMap<Long, Job>()

    fun show(unsent: List<Unsent>) {
        messages.value = timeline.messages(unsent).map {
            val text = streams[it.seq]
            if (it.isStreaming && text != null) it.copy(entry = it.entry.copy(data = jsonOf("text" to text))) else it
        }
        problem.value = timeline.refusal.takeUnless { it is MadangException.NotFound && id.startsWith("dm~") }
    }

    fun disconnected() {
        typing.value = emptySet()
        timeline.isCurrent = false
    }

    /** Never waits for a connection, since a late value is wrong (rule 22 of docs/clients.md). */
    fun type() {
        val now = connection.platform.now()
        val link = connection.link?.takeIf { now >= typedAt + 3000 } ?: return
        typedAt = now
        link.notify("rooms/$id/live/typing/${connection.me}", "1")
    }

    fun received(packet: Packet, onChange: () -> Unit) {
        when (packet.kind) {
            "rooms/msg" -> arrived(packet.entry)
            "rooms/tally" -> packet.event["reactions"]?.let { timeline.tallied(it.decode()) }
            "rooms/stream" -> addPiece(packet.event, onChange)
            "rooms/live" -> if (packet.path[3] == "typing") setTyping(packet.path[4], packet.payload != "")
        }
    }

    private fun arrived(entry: Entry) {
        timeline.arrived(entry)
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
