package madang

import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.emitAll
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.flow.flowOn
import madang.api.OnlineUser
import madang.api.decode
import madang.api.number
import madang.api.string

/** Whether a user has a connected device. [lastActiveAt] is in ms since the epoch. */
data class Presence(val isOnline: Boolean, val lastActiveAt: Long?)

/** The users who have a room open. [users] is null without a connection, and if the broker only counts them. */
data class Online(val count: Long = 0, val users: List<OnlineUser>? = null)

/** UserPresences subscribes to the presence of each user whose flow has a collector. */
internal class UserPresences(private val connection: Connection) {
    private val followed = HashMap<String, MutableStateFlow<Presence?>>() // by topic

    fun of(user: String) = flow {
        val topic = "users/$user/presence"
        val presence = followed.getOrPut(topic) { MutableStateFlow(null) }
        connection.link?.startSubscriptions(listOf(topic))
        try {
            emitAll(presence)
        } finally {
            if (presence.subscriptionCount.value == 0) {
                followed.remove(topic)
                connection.link?.unsubscribe(topic)
            }
        }
    }.flowOn(connection.platform.dispatcher)

    fun wentOnline(link: Link) {
        link.startSubscriptions(followed.keys.toList())
        link.closed.invokeOnCompletion { followed.values.forEach { it.value = null } }
    }

    fun received(packet: Packet) {
        val presence = followed[packet.path.joinToString("/")] ?: return
        val event = packet.event
        presence.value = event.string("status")?.let { Presence(it == "online", event.number("last_active_at")) }
    }
}

/** RoomPresence applies the topics presence and occupancy of one room. */
internal class RoomPresence {
    val shown = MutableStateFlow(Online())
    val viewers = MutableStateFlow(0L)
    private var count = 0L // It includes guests, whom the list omits.
    private var version = 0L // the list includes all changes up to it

    fun disconnected() {
        count = 0
        shown.value = Online()
        viewers.value = 0
    }

    fun received(packet: Packet) {
        val event = packet.event
        val next = event.number("v") ?: 0
        var users = shown.value.users
        if (packet.kind == "rooms/occupancy") {
            count = event.number("users") ?: 0
        } else if ("mode" in event) {
            users = event["online"]?.decode<List<OnlineUser>?>()
            version = next
        } else if (users != null && next > version) {
            val others = users.filter { it.user != event.string("user") }
            users = if (event.string("event") == "leave") others else others + event.decode<OnlineUser>()
            version = next
        }
        shown.value = Online(users?.size?.toLong() ?: count, users)
        viewers.value = maxOf(count, shown.value.count)
    }
}
