package madang

import kotlinx.coroutines.flow.StateFlow
import kotlinx.coroutines.flow.asStateFlow

/** The place at which a [Feed] opens. */
sealed interface FeedStart {
    data object Newest : FeedStart

    /** Without unread messages, the feed opens at the newest one. */
    data object FirstUnread : FeedStart

    /** The message with this seq, such as a result of a search. */
    data class Message(val seq: Long) : FeedStart
}

/** A window of up to 500 messages and events of a room, without the replies in threads. It stays current until [close]. */
class Feed internal constructor(
    private val window: Window,
    private val room: Room, // its own, so that the feed outlasts the caller's
) : FeedApi,
    MessageActions by room {
    /** The oldest first. Those of the outbox come last, unless [hasNewer]. Offline it begins with the saved messages. */
    override val messages: StateFlow<List<Message>> = window.shown.messages.asStateFlow()
    override val hasOlder: StateFlow<Boolean> = window.shown.hasOlder.asStateFlow()

    /** True while the window ends before the newest message. New messages then stay outside it. */
    override val hasNewer: StateFlow<Boolean> = window.shown.hasNewer.asStateFlow()

    /** Whether the window is loaded and follows the node. */
    override val isCurrent: StateFlow<Boolean> = window.shown.isCurrent.asStateFlow()

    /** The seq of the first message that was unread at the opening, if the feed opened near it. */
    override val firstUnread: StateFlow<Long?> = window.shown.firstUnread.asStateFlow()

    /** Adds a page of older messages, and returns whether there are more. A full window drops its newest ones. */
    override suspend fun loadOlder() = room.loadPage(window) { window.loadOlder(it) }

    /** Adds a page of newer messages, and returns whether there are more. A full window drops its oldest ones. */
    override suspend fun loadNewer() = room.loadPage(window) { window.loadNewer(it) }

    /** Moves the window to the newest messages. Offline it shows the saved ones. */
    override suspend fun jumpToNewest() = room.jumpToNewest(window)

    /** Takes the newest message that the user has seen. Mentions in threads stay until their thread is read. */
    override fun markRead(message: Message) = room.markRead(message, withThreads = false)

    override fun close() = room.close(window)
}
