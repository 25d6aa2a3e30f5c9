package madang

import madang.api.Calls
import org.junit.Assert.assertEquals
import org.junit.Assert.assertNotEquals
import org.junit.Rule
import org.junit.Test
import org.junit.rules.TemporaryFolder

/** Covers feeds, waiting files and viewers where the scenarios of web/test/sdks do not. */
class FeedTest {
    @get:Rule val temporary = TemporaryFolder()

    private fun Feed.texts() = messages.value.filter { it.event == null }.map { it.text }

    @Test fun feedInThePastAppliesMissedChangesAndJumpsOffline(): Unit = withNode(temporary.newFolder()) { url ->
        val (ann, bob) = listOf("ann", "bob").map { Chat(url, MemoryStore()).connect(it) }
        bob.call(Calls.roomCreate(room = "team", kind = "private", members = listOf("ann")))
        val his = bob.open("team")
        val (first, second) = listOf("first", "second").map { his.post(Draft(it)) }
        repeat(59) { his.send("$it") }
        his.post(Draft("last"))
        val room = ann.open("team").apply { stored("last") }
        val feed = room.openFeed(FeedStart.Message(first.seq))
        shows(true) { feed.isCurrent.value }
        assertEquals(listOf(false, true), listOf(feed.hasOlder.value, feed.hasNewer.value))

        ann.disconnect()
        his.edit(first, "edited")
        his.delete(second)
        his.post(Draft("missed"))
        ann.connect()
        shows(listOf("edited", null, "0")) { feed.texts().take(3) }
        assertNotEquals("missed", feed.texts().last())

        room.stored("missed")
        ann.disconnect()
        feed.send("waits")
        feed.jumpToNewest()
        assertEquals(listOf("missed", "waits"), feed.texts().takeLast(2))
        assertEquals(listOf(false, false), listOf(feed.hasNewer.value, feed.isCurrent.value))
        listOf(ann, bob).forEach { it.close() }
    }

    @Test fun failedCopyLeavesNoPiecesAndAWaitingFileCanBeRead(): Unit = withNode(temporary.newFolder()) { url ->
        val store = MemoryStore()
        val content = ByteArray(500_000) { it.toByte() }
        val countPieces = { store.keys().count { "user/file/" in it } }
        val killed = Chat(url, store).apply { logIn("ann", "x") }
        val room = killed.open("lobby")
        store.writesLeft = 2
        assertEquals(true, runCatching { room.sendFiles(listOf(Attachment("lost", content))) }.isFailure)
        store.writesLeft = Int.MAX_VALUE
        room.sendFiles(listOf(Attachment("kept", content)))
        killed.close()

        val ann = Chat(url, store)
        val again = ann.open("lobby")
        val message = again.messages.value.single()
        assertEquals(3, countPieces())
        assertEquals(listOf(PendingFile("kept", 500_000)), message.copy(key = "other").uploads)
        assertEquals(true, content.contentEquals(again.readPending(message, 0)))
        ann.connect()
        shows(listOf("kept") to 0) { again.messages.value.single().entry.files?.map { it.name } to countPieces() }
        ann.close()
    }

    @Test fun guestNeitherShowsNorDeletesTheOutboxOfAUser(): Unit = withNode(temporary.newFolder()) { url ->
        val store = MemoryStore()
        val first = Chat(url, store).apply { logIn("ann", "x") }
        first.open("lobby").send("of Ann")
        first.logInAsGuest()
        first.close()
        val chat = Chat(url, store).connect()
        assertEquals(true to 0, chat.isGuest.value to chat.unsent.value)
        chat.logIn("ann", "x")
        assertEquals("ann", chat.open("lobby").stored("of Ann").from.user)
        assertEquals(emptyList<String>(), store.keys().filter { "guest" in it })
        chat.close()
    }

    @Test fun viewerFollowsTheOwnMuteAndAGuestReconnects(): Unit = withNode(temporary.newFolder()) { url ->
        val (ann, bob) = listOf("ann", "bob").map { Chat(url, MemoryStore()).connect(it) }
        bob.call(Calls.roomCreate(room = "stage", kind = "public"))
        bob.call(Calls.modMute(room = "stage", user = "ann"))
        val room = ann.open("stage")
        shows(true) { room.details.value.isMuted }
        bob.call(Calls.modUnmute(room = "stage", user = "ann"))
        shows(false) { room.details.value.isMuted }
        ann.setAvatar(null)

        val guest = Chat(url, MemoryStore()).apply { logInAsGuest() }.connect()
        val feed = guest.open("stage").openFeed()
        shows(true) { feed.isCurrent.value }
        guest.disconnect()
        room.post(Draft("missed"))
        guest.connect()
        shows(listOf("missed")) { feed.texts() }
        assertEquals(true to null, guest.isGuest.value to guest.problem.value)
        listOf(ann, bob, guest).forEach { it.close() }
    }
}
