package madang

import kotlinx.coroutines.flow.MutableStateFlow
import madang.api.ListedRoom
import madang.api.Peer

/** A room of the list, with the counts of its items in the outbox and the newest unsent message. */
data class RoomRow(val room: ListedRoom, val waiting: Int = 0, val refused: Int = 0, val lastUnsent: Message? = null)

/** Overview has what a chat shows about all rooms of its user. */
internal class Overview(private val clock: NodeClock) {
    val rooms = MutableStateFlow(emptyList<ListedRoom>())
    val rows = MutableStateFlow(emptyList<RoomRow>())
    val badge = MutableStateFlow(0L)
    val unsent = MutableStateFlow(0)

    fun show(listed: List<ListedRoom>, outbox: Collection<Unsent>, me: String) {
        val byRoom = outbox.groupBy { it.entry.room }
        val newDirect = (byRoom.keys - listed.map { it.room }.toSet()).filter { it.startsWith("dm~") }.map { directRoom(it, me) }
        val order = compareByDescending<RoomRow> { it.room.pinnedAt }.thenByDescending(::activeAt)
        rows.value = (listed + newDirect).map { rowOf(it, byRoom[it.room].orEmpty()) }.sortedWith(order)
        badge.value = listed.sumOf(::badgeOf)
        rooms.value = listed
        unsent.value = outbox.count { !it.isRefused }
    }

    private fun rowOf(room: ListedRoom, items: List<Unsent>): RoomRow {
        val refused = items.count { it.isRefused }
        return RoomRow(room, items.size - refused, refused, items.findLast { it.entry.isMessage }?.asMessage())
    }

    private fun directRoom(id: String, me: String): ListedRoom {
        val other = id.removePrefix("dm~").removePrefix("$me~").removeSuffix("~$me")
        return ListedRoom(room = id, kind = "direct", members = 2, peer = Peer(user = other))
    }

    private fun activeAt(row: RoomRow) = maxOf(row.room.last?.ts ?: 0, row.lastUnsent?.let { it.entry.ts + clock.skew } ?: 0)

    /** Follows "The badge" in docs/features/notifications.md. No row reports that notify_until has passed. */
    private fun badgeOf(room: ListedRoom): Long {
        val hasExpired = (room.notifyUntil ?: Long.MAX_VALUE) <= clock.now()
        val isPutAway = room.kind != "direct" && (room.archived == true || room.hidden == true)
        val default = if (room.members > SMALL_ROOM || isPutAway) "mentions" else "all"
        val count = when (if (hasExpired) default else room.notify ?: "all") {
            "all" -> room.unread
            "mentions" -> room.mentions
            else -> return 0
        }
        return maxOf(count ?: 0, if (room.markedUnread == true) 1L else 0L)
    }
}
