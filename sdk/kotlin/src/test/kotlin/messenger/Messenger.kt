package messenger

import kotlinx.coroutines.flow.combine
import kotlinx.coroutines.flow.map
import madang.Attachment
import madang.ChatApi
import madang.Delivery
import madang.Draft
import madang.FeedApi
import madang.FeedStart
import madang.Message
import madang.RoomApi
import java.io.Closeable

data class ListItem(val id: String, val title: String, val preview: String?, val unread: Long, val hasRefused: Boolean)

data class Bubble(val message: Message, val isFirstUnread: Boolean, val isRead: Boolean, val progress: Double?)

/** The view model of the room list. */
class RoomsModel(private val chat: ChatApi) {
    val items = chat.roomList.map { rows ->
        rows.map { (room, _, refused, lastUnsent) ->
            val title = room.peer?.run { name ?: user } ?: room.name
            ListItem(room.room, title, lastUnsent?.text ?: room.last?.text, room.unread ?: 0, refused > 0)
        }
    }

    suspend fun open(id: String) = chat.open(id).let { ConversationModel(it, it.openFeed(FeedStart.FirstUnread)) }
}

/** The view model of one room. Close it with its screen. */
class ConversationModel(private val room: RoomApi, private val feed: FeedApi) : Closeable {
    val typing = room.typing.map { it.sorted() }
    val bubbles = combine(feed.messages, feed.firstUnread, room.receipts) { messages, firstUnread, receipts ->
        messages.map { Bubble(it, it.seq == firstUnread, receipts.readBy(it).isNotEmpty(), it.uploads.firstOrNull()?.progress) }
    }

    fun typed() = room.type()

    suspend fun send(text: String, pictures: List<Attachment> = emptyList()) {
        feed.sendFiles(pictures, Draft(text))
        feed.jumpToNewest()
    }

    suspend fun picture(message: Message) =
        feed.readPending(message, 0) ?: message.entry.files?.firstOrNull()?.let { feed.preview(it.id) }

    /** Call it with the messages on the screen. It marks them as read, and loads a page at either end. */
    suspend fun scrolled(visible: List<Message>) {
        visible.findLast { it.delivery == Delivery.SENT }?.let(feed::markRead)
        if (feed.hasOlder.value && feed.messages.value.firstOrNull() in visible) feed.loadOlder()
        if (feed.hasNewer.value && feed.messages.value.lastOrNull() in visible) feed.loadNewer()
    }

    override fun close() = listOf(feed, room).forEach { it.close() }
}
