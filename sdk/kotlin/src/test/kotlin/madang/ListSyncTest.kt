package madang

import kotlinx.coroutines.delay
import madang.api.Entry
import madang.api.jsonOf
import org.junit.Assert.assertEquals
import org.junit.Test

/** Checks the cases of me/changes that a node does not produce on request. */
class ListSyncTest {
    private val Network.filter get() = sockets.last().filters.last()
    private val Network.shown get() = chats.last().rooms.value.joinToString("") { it.room }

    private fun since(token: String) = "$SINCE/$token/chat/me/changes"

    private suspend fun Network.deliver(topic: String, vararg fields: Pair<String, Any?>) {
        sockets.last().deliver(topic, "${jsonOf(*fields)}")
        delay(5000)
    }

    /** Each letter is a room. */
    private suspend fun Network.update(rooms: String, vararg fields: Pair<String, Any?>) =
        deliver("me/changes", "rooms" to rooms.map { jsonOf("room" to "$it") }, *fields)

    private suspend fun Network.restart() {
        runCatching { chats.removeAt(0).close() }
        store.writesLeft = Int.MAX_VALUE
        start()
        delay(5000)
    }

    private fun synced(test: suspend Network.() -> Unit) = simulated {
        a.hasChanges = true
        start().logIn("ann", "password")
        delay(5000)
        update("ab", "reset" to true, "next" to "first", "total" to 2)
        test()
    }

    @Test fun updateCountsOnlyWithItsLastPacket() = synced {
        update("c", "reset" to true, "more" to true)
        restart()
        assertEquals("ab" to since("first"), shown to filter)
        update("c", "reset" to true, "more" to true)
        update("a", "next" to "second", "total" to 2)
        assertEquals("ca", shown)
    }

    @Test fun killLeavesRowsWithTheirOwnToken() = (0..3).forEach { writes ->
        synced {
            store.writesLeft = writes
            update("c", "next" to "second", "total" to 3)
            restart()
            assertEquals(if (writes < 2) "ab" to since("first") else "abc" to since("second"), shown to filter)
            assertEquals(1, store.keys().count { "/list/" in it })
        }
    }

    @Test fun lateCountMakesNoReadMessageUnread() = synced {
        chats.last().open("a").markRead(Message("", Entry(seq = 2)))
        val late = jsonOf("room" to "a", "unread" to 3, "last" to jsonOf("seq" to 3))
        deliver("me/changes", "rooms" to listOf(late), "next" to "second", "total" to 2)
        assertEquals(1L, chats.last().rooms.value.single { it.room == "a" }.unread)
    }

    @Test fun wrongTotalLoadsTheWholeList() = synced {
        restart()
        update("", "next" to "second", "total" to 3)
        assertEquals(since("0"), filter)
    }

    @Test fun refusalChangesToTheOlderTopics() = synced {
        repeat(2) { deliver("me/error", "op" to "subscribe", "topic" to "chat/me/changes", "code" to "limit") }
        deliver("me/rooms", "room" to "c")
        assertEquals(listOf(2, "c", "chat/rooms/+/head"), listOf(sockets.size, shown, filter))
    }

    @Test fun olderNodeEndsTheToken() = synced {
        a.hasChanges = false
        restart()
        deliver("me/rooms", "room" to "c")
        a.hasChanges = true
        restart()
        assertEquals("c" to since("0"), shown to filter)
    }

    @Test fun logoutEndsTheToken() = synced {
        chats.last().logOut()
        assertEquals(emptyList<String>(), store.keys().filter { " user/" in it })
        chats.last().logIn("ann", "password")
        delay(5000)
        assertEquals("" to since("0"), shown to filter)
    }
}
