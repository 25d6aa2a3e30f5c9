package madang

import kotlinx.coroutines.flow.first
import madang.api.jsonOf
import org.junit.Assert.assertEquals
import org.junit.Test

class ManagedRoomTest {
    @Test fun messageShowsAHiddenRoomOnlyIfItHasAPeer() = listOf(jsonOf("user" to "sam"), null).forEach { peer ->
        simulated {
            val chat = start().loggedIn()
            val row = jsonOf("room" to "order", "kind" to "private", "managed" to true, "hidden" to true, "peer" to peer)
            val head = jsonOf("seq" to 2, "n" to 1, "ts" to now(), "type" to "text", "from" to jsonOf("user" to "svc~shop"))
            sockets.single().deliver("me/rooms", "$row")
            chat.rooms.first { it.isNotEmpty() }
            sockets.single().deliver("rooms/order/head", "$head")
            val shown = chat.rooms.first { it.single().unread == 1L }.single()
            assertEquals(peer == null, shown.hidden == true)
        }
    }
}
