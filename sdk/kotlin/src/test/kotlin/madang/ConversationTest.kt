package madang

import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.flow.stateIn
import madang.api.Calls
import madang.api.jsonOf
import org.junit.Assert.assertEquals
import org.junit.Rule
import org.junit.Test
import org.junit.rules.TemporaryFolder

/** Checks presence, receipts and threads against a node. */
class ConversationTest {
    @get:Rule val temporary = TemporaryFolder()
    private val store = MemoryStore()
    private lateinit var ann: Chat
    private lateinit var bob: Chat
    private lateinit var hers: Room
    private lateinit var his: Room

    /** Returns -1 while the screen and the node disagree. */
    private suspend fun mentions(): Long? {
        val counted = ann.call(Calls.roomsList()).rooms.single().mentions
        return if (counted == ann.rooms.value.singleOrNull()?.mentions) counted else -1
    }

    private fun talk(work: suspend CoroutineScope.(url: String) -> Unit) = withNode(temporary.root) { url ->
        ann = Chat(url, store).connect("ann")
        bob = Chat(url, MemoryStore()).connect("bob")
        try {
            bob.call(Calls.roomCreate(room = "team", kind = "private", members = listOf("ann")))
            ann.call(Calls.roomJoin(room = "team")) // The room now shows her presence.
            hers = ann.open("team")
            his = bob.open("team")
            work(url)
        } finally {
            listOf(ann, bob).forEach { it.close() }
        }
    }

    private suspend fun mention(text: String, root: Message) = his.post(
        Draft(text, thread = root.seq, mentions = listOf("ann")),
    )

    @Test fun presenceFollowsBothConnections() = talk {
        val presence = ann.presence("bob").stateIn(this)
        val shown = { presence.value?.isOnline to hers.online.value.users?.map { it.user }?.sorted() }
        shows(true to listOf("ann", "bob"), shown)
        assertEquals(true, ann.presence("bob").first()?.isOnline) // its end leaves the first collector subscribed
        bob.disconnect()
        shows(false to listOf("ann"), shown)
        ann.disconnect()
        shows(null to null, shown)
        listOf(bob, ann).forEach { it.connect() }
        shows(true to listOf("ann", "bob"), shown)
        assertEquals(2, hers.online.value.count)
    }

    @Test fun receiptsFollowMarksAndMembers() = talk {
        var message = his.post(Draft("one"))
        val shown = { his.receipts.value.run { "${deliveredTo(message)} ${readBy(message)} ${unreadBy(message)}" } }
        shows("[ann] [] [ann]", shown)
        hers.markRead(hers.stored("one"))
        shows("[ann] [ann] []", shown)
        message = his.post(Draft("two"))
        bob.disconnect()
        ann.call(Calls.read(room = "team", seq = message.seq))
        bob.connect()
        shows("[ann] [ann] []", shown)
        ann.call(Calls.roomLeave(room = "team"))
        shows("[] [] []", shown)
    }

    @Test fun joiningIsNotReading() = talk { url ->
        val early = his.post(Draft("no nuts"))
        val shown = { his.receipts.value.run { "${deliveredTo(early)} ${readBy(early)} ${unreadBy(early)}" } }
        listOf("cat", "dan").forEach { bob.call(Calls.roomInvite(room = "team", user = it)) }
        val late = his.post(Draft("are you there?"))
        shows(listOf("ann", "cat", "dan")) { his.receipts.value.unreadBy(late) }
        shows("[ann] [] [ann]", shown)
        val (cat, dan) = listOf("cat", "dan").map { Chat(url, MemoryStore()).connect(it) }
        try {
            cat.call(Calls.read(room = "team", seq = late.seq))
            dan.open("team").post(Draft("on my way"))
            shows("[ann, cat, dan] [cat, dan] [ann]", shown)
            bob.call(Calls.roomSet(room = "team", history = "joined"))
            shows("[ann] [] [ann]", shown)
        } finally {
            listOf(cat, dan).forEach { it.close() }
        }
    }

    @Test fun threadHasItsAnswersAndCounts() = talk {
        val root = his.post(Draft("where?"))
        val first = mention("noodles", root)
        val thread = hers.openThread(root.seq)
        val texts = { thread.messages.value.map { it.text } }
        val counts = {
            val roots = listOf(thread.root.value, hers.messages.value.firstOrNull())
            roots.map { it?.answers?.count to it?.answers?.unread }.distinct().singleOrNull()
        }
        his.post(Draft("elsewhere"))
        thread.send("rice")
        shows(2L to 1L, counts)
        shows(listOf("noodles", "rice"), texts)
        hers.markRead(hers.stored("rice"), withThreads = false)
        shows(hers.stored("rice").seq to 1L) { ann.rooms.value.singleOrNull()?.read to mentions() }
        thread.markRead(first)
        shows((2L to null) to null) { counts() to mentions() }
        his.delete(first)
        shows(1L to null, counts)
        hers.close()
        ann.disconnect()
        mention("soup", root)
        ann.connect()
        shows(listOf("rice", "soup"), texts)
        ann.logOut()
        assertEquals(null to emptyList<String>(), thread.root.value to texts())
    }

    @Test fun mentionInAThreadEndsWithTheMarkOfTheRoom() = talk { url ->
        val root = his.post(Draft("where?"))
        mention("loaded", root)
        shows(1L) { mentions() }
        hers.markRead(hers.stored("loaded"))
        shows(null) { mentions() }

        hers.close()
        mention("before the newest page", root)
        for (n in 1..50) his.send(Draft("$n", thread = root.seq))
        his.stored("50")
        shows(1L) { mentions() }
        hers = ann.open("team")
        val newest = hers.stored("50")
        ann.disconnect()
        hers.markRead(newest)
        shows(null) { ann.rooms.value.single().mentions }
        ann.close()
        ann = Chat(url, store).connect()
        shows(null) { mentions() }

        hers = ann.open("team")
        val thread = hers.openThread(root.seq)
        shows(52L to 50) { thread.root.value?.answers?.count to thread.messages.value.size }
        assertEquals(false to 52, thread.loadOlder() to thread.messages.value.size)

        for (inThread in listOf(null, root.seq)) {
            val message = his.post(Draft("before $inThread", thread = inThread))
            ann.call(Calls.read(room = "team", seq = message.seq))
            val data = jsonOf("text" to "edited $inThread")
            val edit = jsonOf("type" to "edit", "target" to message.seq, "data" to data, "mentions" to listOf("ann"))
            post(url, "/rooms/team/messages", edit, tokenOf(url, "bob"))
            shows(1L) { mentions() }
            hers.markRead(hers.stored("edited $inThread"))
            shows(null) { mentions() }
        }
    }
}
