package madang.sample

import madang.FeedApi
import madang.Message
import madang.Receipts

/** Bubble is a message or an event with all that its row needs. */
class Bubble(
    val message: Message,
    val previous: Message?,
    val receipts: Receipts,
    val isMine: Boolean,
    val isFirstUnread: Boolean,
    val isHit: Boolean,
)

/** [hit] is the seq of the search result at which the room has opened. */
fun bubblesOf(feed: FeedApi, receipts: Receipts, me: String?, hit: Long?): List<Bubble> {
    val messages = feed.messages.value
    val firstUnread = feed.firstUnread.value
    return messages.mapIndexed { i, message ->
        Bubble(
            message = message,
            previous = messages.getOrNull(i - 1),
            receipts = receipts,
            isMine = message.from.user == me,
            isFirstUnread = message.seq == firstUnread,
            isHit = message.seq == hit,
        )
    }
}
