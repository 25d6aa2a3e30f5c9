package madang

import kotlinx.coroutines.delay
import kotlinx.serialization.json.jsonArray
import madang.api.json
import madang.api.jsonOf
import madang.api.string
import org.junit.Assert.assertEquals
import org.junit.Test
import java.io.File

/** Checks that a malformed or unknown entry hides no other entry. */
class MalformedTest {
    private val entries = json.parseToJsonElement(File("../../testdata/story/malformed.json").readText()).jsonArray
    private val messages = entries.filter { it.string("type") !in listOf("reaction", "system") }
    private val rows = listOf(null, jsonOf("room" to "r", "last" to jsonOf("from" to 7)))

    private suspend fun Room.expect(vararg texts: String) {
        delay(120_000)
        assertEquals(texts.toList(), messages.value.map { it.text })
    }

    @Test fun pageAndSavedMessages() = simulated {
        page = messages
        results["home"] = { jsonOf("user" to jsonOf("user" to "ann"), "rooms" to rows) }
        start().loggedIn().open("r").expect("first", "last")
        chats.removeAt(0).close()
        for (key in store.keys()) store[key] = store[key]!!.replace("\"first\"", "\"damaged")
        a.state = State.DOWN
        val room = start().open("r")
        room.expect("last")
        a.state = State.UP
        room.expect("first", "last")
    }

    @Test fun liveEntries() = simulated {
        val room = start().loggedIn().open("r").apply { expect() }
        for (entry in entries) sockets.last().deliver("rooms/r/msg/text", "$entry")
        room.expect("first", "last")
    }

    @Test fun sync() = simulated {
        results["sync"] = { jsonOf("rooms" to listOf(jsonOf("messages" to entries, "gap" to false, "live" to true))) }
        val room = start().loggedIn().open("r").apply { expect() }
        cut()
        room.expect("first", "last")
    }

    @Test fun roomWithMalformedPreviewStaysInTheList() = simulated {
        a.hasChanges = true
        val chat = start().apply { logIn("ann", "password") }
        delay(5000)
        sockets.last().deliver("me/changes", "${jsonOf("rooms" to rows, "reset" to true, "next" to "token")}")
        delay(5000)
        assertEquals(listOf("r" to null), chat.rooms.value.map { it.room to it.last })
    }
}
