package madang.sample

import android.content.Context
import android.text.format.DateUtils
import madang.MadangException
import madang.Online
import madang.RoomEvent
import madang.Status
import madang.api.ListedRoom
import madang.api.Sender

val ListedRoom.title get() = (peer?.run { name ?: user } ?: name).ifEmpty { room }

val Sender.shownName get() = name ?: user

fun Context.timeOf(ms: Long): String = DateUtils.formatDateTime(this, ms, DateUtils.FORMAT_SHOW_TIME)

fun Context.dayOf(ms: Long): String = DateUtils.formatDateTime(
    this,
    ms,
    DateUtils.FORMAT_SHOW_DATE or DateUtils.FORMAT_ABBREV_MONTH,
)

/** Returns null while the chat is online. */
fun Context.describe(status: Status) = getString(R.string.connecting).takeIf { status != Status.ONLINE }

fun Context.describe(error: Exception): String = when (error) {
    is MadangException.Unavailable -> getString(R.string.no_connection)
    is MadangException -> error.problem.run { detail ?: title }
    else -> error.message ?: "$error"
}

/** Newer nodes may add types of events, so each unknown one gets a general text. */
fun Context.describe(event: RoomEvent, actor: Sender): String {
    val user = event.user?.takeIf { it != actor.user } ?: actor.shownName
    return when (event.type) {
        "joined" -> getString(R.string.event_joined, user)
        "invited" -> getString(R.string.event_invited, actor.shownName, user)
        "left" -> getString(R.string.event_left, user)
        "removed", "banned" -> getString(R.string.event_removed, actor.shownName, user)
        "muted" -> getString(R.string.event_muted, actor.shownName, user)
        "unmuted" -> getString(R.string.event_unmuted, actor.shownName, user)
        "announced" -> event.text?.let { getString(R.string.event_announced, actor.shownName, it) }
        else -> null
    } ?: getString(R.string.event_other, actor.shownName)
}

fun Context.describeMembers(room: ListedRoom, online: Online): String? {
    val peer =
        room.peer ?: return resources.getQuantityString(R.plurals.members, room.members.toInt(), room.members, online.count)
    return getString(R.string.in_this_chat).takeIf { online.users.orEmpty().any { it.user == peer.user } }
}
