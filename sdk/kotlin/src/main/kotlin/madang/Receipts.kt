package madang

import kotlinx.coroutines.Job
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.launch
import kotlinx.serialization.Serializable
import kotlinx.serialization.json.JsonObject
import madang.api.Calls
import madang.api.ListedMember
import madang.api.number
import madang.api.string

/**
 * The marks of a room's members. Each list has ids of users, without you and the writer of the message.
 * A member who joined after a message has got or read it only after reading on or writing.
 */
class Receipts internal constructor(private val marks: Map<String, Marks>, private val hidesHistory: Boolean) {
    /** For fakes. Each map has the newest seq that a user has read or received. */
    constructor(read: Map<String, Long> = emptyMap(), delivered: Map<String, Long> = emptyMap()) :
        this((read.keys + delivered.keys).associateWith { Marks(read[it] ?: 0, delivered[it] ?: 0) }, false)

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
@Serializable
internal data class Marks(val read: Long = 0, val delivered: Long = 0, val since: Long = 0, val isActive: Boolean = false)

/** Readers keeps the members and the receipts of an open room current. */
internal class Readers(
    private val room: String,
    saved: RoomMarks,
    private val connection: Connection,
    private val onChange: (RoomMarks) -> Unit,
) {
    val shown = MutableStateFlow(Receipts(saved.marks, saved.hidesHistory))
    val members = MutableStateFlow(emptyList<ListedMember>())
    private var marks = saved.marks
        set(next) {
            if (next == field) return
            field = next
            show()
        }

    /** Whether new members cannot read earlier messages. */
    var hidesHistory = saved.hidesHistory
        set(next) {
            if (next == field) return
            field = next
            show()
        }
    private var wantsMembers = false // Only an app that reads the members of a large room pays for the call.
    private var loading: Job? = null
    private var isOutdated = false
    private var isLarge = false

    private fun show() {
        val others = marks - connection.me
        shown.value = Receipts(others, hidesHistory)
        onChange(RoomMarks(others, hidesHistory))
    }

    fun received(receipt: JsonObject) {
        val user = receipt.string("user") ?: return
        marks += user to advanced(user, receipt.number("seq"), receipt.number("delivered"))
    }

    /** The broker moves the mark of a writer, but sends no receipt. */
    fun wrote(user: String) {
        marks[user]?.let { marks += user to it.copy(isActive = true) }
    }

    /** Loads the marks of a room with so many members. */
    fun load(count: Long) {
        isLarge = count > SMALL_ROOM
        if (isLarge) marks = emptyMap()
        if (!isLarge || wantsMembers) reload()
    }

    fun wantMembers() {
        if (isLarge && !wantsMembers && members.value.isEmpty()) reload()
        wantsMembers = true
    }

    /** Loads the members of a small room again. A large room has too many events for that, so it applies them to its page. */
    fun happened(event: RoomEvent) {
        val isAddition = event.type in ADDITIONS
        if (!isAddition && event.type !in REMOVALS && event.type != "role") return
        if (!isLarge) return reload()
        val user = event.user ?: return
        val page = members.value
        if (event.type in REMOVALS) members.value = page.filter { it.user != user }
        val fits = isAddition && page.size in 1 until SMALL_ROOM && page.none { it.user == user }
        if (fits) members.value = page + ListedMember(user = user, role = "member")
    }

    private fun reload() {
        isOutdated = true
        val link = connection.link?.takeIf { loading?.isActive != true && !connection.isGuest.value } ?: return
        loading = link.scope.launch {
            do {
                isOutdated = false
                val page = link.callOrNull(Calls.members(room = room, limit = SMALL_ROOM))
                isLarge = (page?.total ?: 0) > SMALL_ROOM
                members.value = page?.members.orEmpty()
                marks = members.value.filter { it.read != null }.associate { member ->
                    val next = advanced(member.user, member.read, member.delivered)
                    val isActive = (member.read ?: 0) < member.since || (next.since == member.since && next.isActive)
                    member.user to next.copy(since = member.since, isActive = isActive)
                }
            } while (isOutdated && !isLarge)
        }
    }

    /** Marks only move forward, and a receipt can be newer than the response to a call. */
    private fun advanced(user: String, read: Long?, delivered: Long?): Marks {
        val old = marks[user] ?: Marks()
        return old.copy(read = maxOf(old.read, read ?: 0), delivered = maxOf(old.delivered, delivered ?: 0))
    }
}

private val ADDITIONS = listOf("joined", "invited")
private val REMOVALS = listOf("left", "removed", "banned")
