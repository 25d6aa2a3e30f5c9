package messenger

import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.test.runTest
import madang.Attachment
import madang.ChatApi
import madang.Delivery
import madang.Draft
import madang.FeedApi
import madang.FeedStart
import madang.Message
import madang.PendingFile
import madang.Receipts
import madang.RoomApi
import madang.RoomRow
import madang.api.Entry
import madang.api.ListedRoom
import madang.api.Sender
import org.junit.Assert.assertEquals
import org.junit.Test
import java.lang.reflect.Proxy

/** Tests the view models with fakes, without a node. */
class MessengerTest {
    private val room = FakeRoom()
    private val model = RoomsModel(FakeChat(room))

    @Test fun listShowsARefusal() = runTest {
        assertEquals(listOf(ListItem("team", "Team", null, 1, hasRefused = true)), model.items.first())
    }

    @Test fun roomOpensAtItsFirstUnreadMessageWithReceiptsAndTyping() = runTest {
        val conversation = model.open("team")
        assertEquals(FeedStart.FirstUnread, room.start)
        assertEquals(listOf(false to true, true to false), conversation.bubbles.first().map { it.isFirstUnread to it.isRead })
        assertEquals(listOf("bob"), conversation.typing.first())
    }

    @Test fun waitingPictureHasItsProgressAndItsThumbnail() = runTest {
        val conversation = model.open("team")
        conversation.send("look", listOf(Attachment("photo.png", byteArrayOf(7))))
        val bubble = conversation.bubbles.first().last()
        assertEquals(0.5, bubble.progress)
        assertEquals(listOf<Byte>(7), conversation.picture(bubble.message)?.toList())
    }
}

/** Implements the members that a fake leaves out, by failing the test. */
private inline fun <reified T> unused() =
    Proxy.newProxyInstance(T::class.java.classLoader, arrayOf(T::class.java)) { _, method, _ -> error("$method") } as T

private fun message(seq: Long, user: String) = Message("$seq", Entry(seq = seq, type = "text", from = Sender(user = user)))

private class FakeChat(private val team: RoomApi) : ChatApi by unused() {
    override val roomList = MutableStateFlow(listOf(RoomRow(ListedRoom(room = "team", name = "Team", unread = 1), refused = 1)))

    override suspend fun open(room: String) = team
}

private class FakeRoom : RoomApi by unused() {
    var start: FeedStart? = null
    override val typing = MutableStateFlow(setOf("bob"))
    override val receipts = MutableStateFlow(Receipts(read = mapOf("bob" to 1L)))

    override suspend fun openFeed(start: FeedStart) = FakeFeed().also { this.start = start }
}

private class FakeFeed : FeedApi by unused() {
    private var waiting = emptyList<Attachment>()
    override val messages = MutableStateFlow(listOf(message(1, "ann"), message(2, "bob")))
    override val firstUnread = MutableStateFlow<Long?>(2)

    override suspend fun sendFiles(attachments: List<Attachment>, draft: Draft) {
        waiting = attachments
        val uploads = attachments.map { PendingFile(it.name, size = 1, progress = 0.5) }
        messages.value += message(0, "ann").copy(delivery = Delivery.WAITING, uploads = uploads)
    }

    override suspend fun readPending(message: Message, index: Int) = waiting[index].content().readBytes()

    override suspend fun jumpToNewest() = Unit
}
