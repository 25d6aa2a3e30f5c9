package madang

import kotlinx.coroutines.CompletableDeferred
import kotlinx.serialization.json.jsonArray
import madang.api.Calls
import madang.api.Home
import madang.api.ListedRoom
import madang.api.isTrue
import madang.api.number
import madang.api.string

/** ListUpdate has the whole list of rooms, or its changes. The row of a room that has gone is null. */
internal class ListUpdate(
    val rows: Map<String, ListedRoom?>,
    val isWhole: Boolean,
    val token: String? = null,
    val total: Long? = null,
)

/** ListSync gets the list of rooms for one connection: from me/changes, or else with calls (docs/features/rooms.md). */
internal class ListSync {
    private val first = CompletableDeferred<ListUpdate?>() // null without me/changes
    private var rows = LinkedHashMap<String, ListedRoom?>() // of the update whose packets are arriving
    private var isWhole = false
    private var hasChanges = false

    /** Returns the filter that keeps the list current. */
    fun start(connack: Connack, token: String?): String {
        hasChanges = connack.hasChanges
        return if (hasChanges) "$SINCE/${token ?: 0}/$CHANGES" else HEADS
    }

    /** Returns the first update. Before that it reports whose list it is. */
    suspend fun load(link: Link, isGuest: Boolean, identify: (user: String) -> Unit): ListUpdate {
        if (isGuest) {
            identify(link.call(Calls.whoami()).user)
            return ListUpdate(emptyMap(), isWhole = true)
        }
        val home = link.call(Calls.home(noRooms = hasChanges.takeIf { it }))
        identify(home.user.user)
        if (!hasChanges) return loadPages(link, home)
        link.await(first, "")?.let { return it }
        link.subscribe(listOf(HEADS))
        return loadPages(link, link.call(Calls.home()))
    }

    private suspend fun loadPages(link: Link, home: Home): ListUpdate {
        val rooms = home.rooms.toMutableList()
        var after = home.next.takeIf { home.more }
        while (after != null) {
            val page = link.call(Calls.roomsList(sort = "newest", limit = 1000, after = after))
            rooms += page.rooms
            after = page.next.takeIf { page.more }
        }
        return ListUpdate(rooms.associateBy { it.room }, isWhole = true)
    }

    /** Returns the update that a packet completes, unless that is the first one. */
    fun received(packet: Packet): ListUpdate? {
        val isRefusal = packet.kind == "me/error" && packet.event.string("topic").orEmpty().endsWith("/$CHANGES")
        if (isRefusal && !first.complete(null)) throw offline("the node has ended the updates of the list of rooms")
        if (packet.kind != CHANGES) return null
        val event = packet.event
        if (event.isTrue("reset")) {
            rows.clear()
            isWhole = true
        }
        for (row in event.getValue("rooms").jsonArray) {
            val room = row.string("room") ?: continue
            rows[room] = if (row.isTrue("removed")) null else rowOf(row) ?: continue
        }
        val update = ListUpdate(rows, isWhole, event.string("next") ?: return null, event.number("total"))
        rows = LinkedHashMap()
        isWhole = false
        return update.takeUnless { first.complete(it) }
    }
}

internal const val SINCE = "\$since"
private const val CHANGES = "me/changes"
private const val HEADS = "rooms/+/head"
