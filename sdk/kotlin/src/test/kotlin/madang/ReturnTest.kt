package madang

import madang.api.Calls
import madang.api.jsonOf
import org.junit.Assert.assertEquals
import org.junit.Assert.assertTrue
import org.junit.Rule
import org.junit.Test
import org.junit.rules.TemporaryFolder
import java.io.File
import java.util.UUID

/** An app returns to a node with its store. sdk/DESIGN.md has the figures that this test prints. */
class ReturnTest {
    @get:Rule val temporary = TemporaryFolder()
    private val store = MemoryStore()

    /** Bob writes to Ann over HTTP. */
    private inner class Scene(val url: String, val bob: String?, val meter: Meter) {
        var ann = start()
        val rooms get() = ann.rooms.value.map { it.room }.sorted()

        fun start() = Chat("http://127.0.0.1:8080", store, store, true, null, meter)

        suspend fun create(room: String) {
            post(url, "/rooms", jsonOf("room" to room, "name" to "The $room", "members" to listOf("ann")), bob)
            say(room, "Welcome to $room.")
        }

        suspend fun say(room: String, text: String) {
            val message = jsonOf("cid" to "${UUID.randomUUID()}", "data" to jsonOf("text" to text))
            post(url, "/rooms/$room/messages", message, bob)
        }
    }

    private fun scene(dir: File, work: suspend Scene.() -> Unit) = withNode(dir) { url ->
        Meter(url).use { meter ->
            val scene = Scene(url, tokenOf(url, "bob"), meter)
            try {
                scene.work()
            } finally {
                scene.ann.close()
            }
        }
    }

    private fun savedCopies(text: String) = store.values.values.count { text in it }

    private fun expectLittle(what: String, bytes: Int) {
        println("$what: $bytes bytes")
        assertTrue("$what: $bytes bytes", bytes in 1..<10_000)
    }

    @Test fun returnAndMessageCostLittleAmong500Rooms() = scene(temporary.root) {
        for (n in 1..500) {
            create("room-$n")
            repeat(if (n <= 4) 50 else 0) { say("room-$n", "$TEXT $it") }
        }
        repeat(220) { say("room-500", "$TEXT $it") }
        ann.connect("ann").disconnect()
        println("first connect: ${meter.take()} bytes")

        // These rooms are the oldest, so the store has none of their messages.
        for ((what, changed) in listOf("reconnect" to 1..2, "new process" to 3..4)) {
            for (n in changed) say("room-$n", "$TEXT before the $what")
            if (what == "new process") ann = ann.close().let { start() }
            ann.connect()
            for (n in changed) {
                shows(true) { store.values.any { "/room-$n/" in it.key && what in it.value } }
            }
            ann.disconnect()
            expectLittle(what, meter.take())
            assertEquals(500 to listOf(52L, 52L), rooms.size to ann.rooms.value.take(2).map { it.unread })
        }

        val room = ann.connect().open("room-500")
        shows(false) { room.loadOlder() }
        assertEquals(221, room.messages.value.size)
        ann.disconnect()
        ann.connect()
        store.writtenBytes = 0
        say("room-500", "$TEXT at last")
        shows(2) { savedCopies("at last") } // the message and its preview
        val message = room.stored("$TEXT at last").also { room.markRead(it) }
        shows(message.seq) { ann.rooms.value[0].read }
        ann.close()
        expectLittle("saved for a message and its read mark", store.writtenBytes)
    }

    @Test fun bansAndARestoreLeaveTheListOfTheNode() {
        val (backup, restored) = listOf("backup", "restored").map { temporary.root.resolve(it) }
        scene(temporary.newFolder()) {
            listOf("kept", "live", "missed").forEach { create(it) }
            ann.connect("ann")
            madang("backup", "$backup", "--server=$url", "--token=${tokenOf(url, "admin")}")
            create("lost")
            val room = ann.open("live")
            shows(2 to 2) { savedCopies("to live") to savedCopies("to missed") }
            val owner = Chat(url, MemoryStore()).connect("bob")
            owner.call(Calls.modBan(room = "live", user = "ann"))
            shows("banned" to 0) { room.problem.value?.code to savedCopies("to live") }
            ann.disconnect()
            owner.call(Calls.modBan(room = "missed", user = "ann"))
            owner.close()
            ann.connect()
            shows(listOf("kept", "lost") to 0) { rooms to savedCopies("to missed") }
        }
        madang("restore", "$backup", "--dev", "--data-dir=$restored", "--set=node.name=n1")
        scene(restored) {
            ann.connect()
            shows(listOf("kept", "live", "missed") to 0) { rooms to savedCopies("to lost") }
        }
    }

    private fun madang(vararg args: String) {
        val process = ProcessBuilder("$binary", *args).redirectErrorStream(true).start()
        assertEquals(process.inputStream.reader().readText(), 0, process.waitFor())
    }
}

private const val TEXT = "Shall we meet at the station at half past six?"
