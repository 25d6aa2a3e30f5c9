package madang

import kotlinx.coroutines.Job
import kotlinx.coroutines.launch
import kotlinx.serialization.Serializable
import madang.api.Calls
import madang.api.Entry
import madang.api.ListedRoom

/** ThreadMarks keeps the user's read marks in threads until the broker has them. */
internal class ThreadMarks(private val connection: Connection, private val saved: Section, private val list: RoomList) {
    /** Without a [thread], the mark is for each thread that mentions the user up to [seq]. */
    @Serializable
    private data class Mark(val room: String, val thread: Long?, val seq: Long)

    private var stored = saved.load<List<Mark>>("threads").orEmpty()
    private var unsent = stored
    private val highest = stored.associateTo(HashMap()) { (it.room to it.thread) to it.seq }
    private var sending: Job? = null

    /** Returns whether the mark has moved. */
    fun mark(room: String, thread: Long?, seq: Long): Boolean {
        if (connection.isGuest.value || seq <= (highest[room to thread] ?: 0)) return false
        highest[room to thread] = seq
        unsent = unsent.filterNot { it.room == room && it.thread == thread } + Mark(room, thread, seq)
        send()
        return true
    }

    /** Ends the mentions in threads up to a seq, which the mark of the room leaves. */
    fun markMentions(room: String, upTo: Long, loaded: List<Entry>) {
        val read = list.rows[room]?.read ?: 0
        markEach(room, upTo, loaded.filter { it.revision > read })
        mark(room, null, upTo)
    }

    /** Returns a row as it will be when the broker has the marks. */
    fun withoutReadMentions(row: ListedRoom) =
        if (row.mentions != null && (highest[row.room to null] ?: 0) >= row.head) row.copy(mentions = null) else row

    private fun markEach(room: String, upTo: Long, mentions: List<Entry>) {
        for (entry in mentions.asReversed()) {
            if (entry.thread != null && entry.seq <= upTo) mark(room, entry.thread, minOf(entry.revision, upTo))
        }
    }

    fun send() {
        val link = connection.link?.takeIf { unsent.isNotEmpty() && sending?.isActive != true } ?: return
        sending = link.scope.launch {
            while (true) {
                val mark = unsent.find(::isDue) ?: break
                send(link, mark)
                unsent = unsent - mark
            }
        }
    }

    /** The search for mentions waits for the mark of the room, since that mark ends most of them. */
    private fun isDue(mark: Mark): Boolean {
        val row = list.rows[mark.room]
        return mark.thread != null || row == null || mark.seq <= (row.read ?: 0)
    }

    private suspend fun send(link: Link, mark: Mark) {
        val (room, thread, seq) = mark
        if (thread != null) {
            link.callOrNull(Calls.threadsRead(room = room, thread = thread, seq = seq))
        } else if ((list.rows[room]?.mentions ?: 0) > 0) {
            val search = Calls.history(room = room, mention = connection.me, before = seq + 1, limit = COUNTED_MENTIONS)
            markEach(room, seq, link.callOrNull(search)?.messages.orEmpty())
        }
    }

    fun save() {
        if (unsent != stored) saved.save("threads", unsent)
        stored = unsent
    }
}

private const val COUNTED_MENTIONS = 100L // the broker counts no older ones
