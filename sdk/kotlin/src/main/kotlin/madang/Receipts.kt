package madang

import kotlinx.coroutines.Job
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.launch
import kotlinx.serialization.json.JsonObject
import madang.api.Calls
import madang.api.number
import madang.api.string

/**
 * The marks of a room's members. Each list has ids of users, without you and the writer of the message.
 * A member who joined after a message has got or read it only after reading on or writing.
 */
class Receipts internal constructor(private val marks: Map<String, Marks>, private val hidesHistory: Boolean = false) {
    fun readBy(message: Message): List<String> = select(message) { hasReached(read, it) }

    fun deliveredTo(message: Message): List<String> = select(message) { hasReached(maxOf(read, delivered), it) }

    /** Leaves out members who hide their receipts, and later members unless they have got the message as unread. */
    fun unreadBy(message: Message): List<String> = select(message) { read < it }

    /** Marks begin where the membership began, so joining alone covers no earlier message. */
    private fun Marks.hasReached(mark: Long, seq: Long): Boolean {
        val coversEarlier = !hidesHistory && (isActive || mark > since)
        return mark >= seq && (seq > since || coversEarlier)
    }

    private fun select(message: Message, matches: Marks.(seq: Long) -> Boolean): List<String> {
        val seq = if (message.seq > 0) message.seq else Long.MAX_VALUE
        return marks.filter { it.key != message.from.user && it.value.matches(seq) }.keys.sorted()
    }
}

/**
 * Marks has the marks of one member, and the seq with which the membership began.
 * [isActive] says that the member has written, or has got the history as unread.
 */
internal data class Marks(val read: Long = 0, val delivered: Long = 0, val since: Long = 0, val isActive: Boolean = false)

/** Readers keeps the receipts of an open room current. */
internal class Readers(private val room: String, private val connection: Connection) {
    val shown = MutableStateFlow(Receipts(emptyMap()))
    private var marks = emptyMap<String, Marks>()
        set(next) {
            if (next != field) shown.value = Receipts(next - connection.me, hidesHistory)
            field = next
        }

    /** Whether new members cannot read earlier messages. */
    var hidesHistory = false
        set(next) {
            if (next != field) shown.value = Receipts(marks - connection.me, next)
            field = next
        }
    private var loading: Job? = null
    private var isOutdated = false
    private var isLarge = false

    fun received(receipt: JsonObject) {
        val user = receipt.string("user") ?: return
        marks += user to advanced(user, receipt.number("seq"), receipt.number("delivered"))
    }

    /** The broker moves the mark of a writer, but sends no receipt. */
    fun wrote(user: String) {
        marks[user]?.let { marks += user to it.copy(isActive = true) }
    }

    /** Loads the marks of a room with so many members. */
    fun load(members: Long) {
        isLarge = members > SMALL_ROOM
        if (isLarge) marks = emptyMap()
        membersChanged()
    }

    /** Loads the members again. Large rooms have too many such changes, and no receipts. */
    fun membersChanged() {
        isOutdated = true
        val link = connection.link?.takeIf { loading?.isActive != true } ?: return
        loading = link.scope.launch {
            while (isOutdated && !isLarge) {
                isOutdated = false
                val page = link.callOrNull(Calls.members(room = room, limit = SMALL_ROOM))
                isLarge = (page?.total ?: 0) > SMALL_ROOM
                val members = page?.members.orEmpty().filter { it.read != null }
                marks = members.associate { member ->
                    val next = advanced(member.user, member.read, member.delivered)
                    val isActive = (member.read ?: 0) < member.since || (next.since == member.since && next.isActive)
                    member.user to next.copy(since = member.since, isActive = isActive)
                }
            }
        }
    }

    /** Marks only move forward, and a receipt can be newer than the response to a call. */
    private fun advanced(user: String, read: Long?, delivered: Long?): Marks {
        val old = marks[user] ?: Marks()
        return old.copy(read = maxOf(old.read, read ?: 0), delivered = maxOf(old.delivered, delivered ?: 0))
    }
}
