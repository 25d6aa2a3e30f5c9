package madang.sample

import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.MainScope
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.cancel
import kotlinx.coroutines.launch
import madang.ChatApi
import madang.FeedApi
import madang.FeedStart
import madang.MadangException
import madang.Message
import madang.RoomApi
import java.io.Closeable

/** Conversation keeps a room and its feed open across rotations. With AndroidX, make it a ViewModel. */
class Conversation(chat: ChatApi, id: String, start: FeedStart) : Closeable {
    private val scope = MainScope()
    private val opened = CompletableDeferred<Pair<RoomApi, FeedApi>>()
    private var isLoading = false
    private var readSeq = 0L
    var target: FeedStart? = start // null once the list has scrolled there
    var isAtEnd = true // the room's newest message is on the screen

    init {
        scope.launch {
            runCatching {
                chat.open(id).use { room ->
                    room.openFeed(start).use { feed ->
                        opened.complete(room to feed)
                        awaitCancellation()
                    }
                }
            }.onFailure(opened::completeExceptionally)
        }
    }

    suspend fun room() = opened.await().first

    suspend fun feed() = opened.await().second

    fun type() = inBackground { room().type() }

    fun markRead(message: Message) {
        if (message.seq <= readSeq) return
        readSeq = message.seq
        inBackground { feed().markRead(message) }
    }

    fun loadOlder() = loadPage { feed -> if (feed.hasOlder.value) feed.loadOlder() }

    fun loadNewer() = loadPage { feed -> if (feed.hasNewer.value) feed.loadNewer() }

    override fun close() = scope.cancel()

    private fun loadPage(load: suspend (FeedApi) -> Unit) = inBackground {
        if (isLoading) return@inBackground
        isLoading = true
        try {
            load(feed())
        } finally {
            isLoading = false
        }
    }

    private fun inBackground(work: suspend () -> Unit) {
        scope.launch {
            try {
                work()
            } catch (_: MadangException) {
                // The next scroll or key press retries.
            }
        }
    }
}
