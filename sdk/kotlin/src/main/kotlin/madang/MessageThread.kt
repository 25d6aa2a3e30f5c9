package madang

import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.StateFlow
import kotlinx.coroutines.flow.asStateFlow
import java.io.Closeable

/** A message with its answers, current until [close]. Edit, delete and retry them with the methods of their [Room]. */
class MessageThread internal constructor(
    /** The seq of the first message. */
    val seq: Long,
    internal val timeline: Timeline,
    private val room: Room, // its own, so that the thread outlasts the screen of the room
) : Closeable {
    private val shownRoot = MutableStateFlow<Message?>(null)
    private val shownAnswers = MutableStateFlow(emptyList<Message>())

    /** The first message, or null if it is not loaded or has gone. */
    val root: StateFlow<Message?> = shownRoot.asStateFlow()

    /** The answers that are not deleted: the oldest first, and those of the outbox last. */
    val messages: StateFlow<List<Message>> = shownAnswers.asStateFlow()

    suspend fun send(text: String) = send(Draft(text))

    suspend fun send(draft: Draft) = room.send(draft.copy(thread = seq))

    suspend fun sendFiles(attachments: List<Attachment>, draft: Draft = Draft()) =
        room.sendFiles(attachments, draft.copy(thread = seq))

    /** Takes the newest answer that the user has seen. The mentions up to that answer end. */
    fun markRead(message: Message) = room.markRead(this, message)

    /** Adds a page of older answers, and returns whether there are more. */
    suspend fun loadOlder() = room.loadOlder(timeline)

    override fun close() = room.close(this)

    internal fun show(all: List<Message>) {
        shownRoot.value = all.find { it.seq == seq }
        shownAnswers.value = all.filter { it.entry.thread == seq && (!it.isDeleted || it.delivery == Delivery.REFUSED) }
    }
}
