package madang

import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.launch
import kotlinx.serialization.json.JsonObject
import madang.api.Calls
import madang.api.ListedRoom
import madang.api.RoomInfo

/** The settings of a room, and the user's own mute. Before the first connection, only those of the room list are known. */
data class RoomDetails(
    val name: String = "",
    /** The seqs of the pinned messages. */
    val pinned: List<Long> = emptyList(),
    /** The seconds between two messages of a user; 0 means no slow mode. */
    val slowMode: Long = 0,
    /** The user level that a writer needs. */
    val minLevel: Long = 0,
    val noRepeats: Boolean = false,
    /** The most characters of a message; 0 means no limit. */
    val maxLength: Long = 0,
    val allowsFiles: Boolean = true,
    val isFrozen: Boolean = false,
    val isMuted: Boolean = false,
    /** When the mute expires, in ms since the epoch; null without a mute or a time. */
    val mutedUntil: Long? = null,
)

/** DetailsSync combines the topic meta, the row of the list and, for a user without a row, the events about the own mute. */
internal class DetailsSync(private val room: String, private val connection: Connection) {
    val shown = MutableStateFlow(RoomDetails())
    var isWanted = false // Only an app that reads the details pays for the call.
    private var meta: RoomInfo? = null
    private var muteEnd = 0L // for a user without a row
    private var muteEvents = 0

    fun received(event: JsonObject) {
        meta = RoomInfo.serializer().decodeOrNull(event) ?: meta
    }

    fun happened(event: RoomEvent) {
        if (event.user != connection.me || event.type !in listOf("muted", "unmuted")) return
        muteEnd = endOf(event.type == "muted", event.until)
        muteEvents++
    }

    /** Loads the mute of a user who is no member. */
    fun loadMute(onChange: () -> Unit) {
        val link = connection.link?.takeIf { isWanted && !connection.isGuest.value } ?: return
        link.scope.launch {
            val before = muteEvents
            val info = link.callOrNull(Calls.roomGet(room = room)) ?: return@launch
            if (muteEvents == before) muteEnd = endOf(info.muted, info.mutedUntil)
            onChange()
        }
    }

    fun show(row: ListedRoom?, now: Long) {
        val end = if (row != null) endOf(row.muted, row.mutedUntil) else muteEnd
        val settings = meta ?: RoomInfo(
            name = row?.name.orEmpty(),
            frozen = row?.frozen == true,
            maxLength = row?.maxLength,
            noFiles = row?.noFiles,
        )
        shown.value = RoomDetails(
            name = settings.name,
            pinned = settings.pinned,
            slowMode = settings.slowMode,
            minLevel = settings.minLevel ?: 0,
            noRepeats = settings.noRepeats == true,
            maxLength = settings.maxLength ?: 0,
            allowsFiles = settings.noFiles != true,
            isFrozen = settings.frozen,
            isMuted = end > now,
            mutedUntil = end.takeIf { it > now && it < Long.MAX_VALUE },
        )
    }

    private fun endOf(isMuted: Boolean?, until: Long?) = if (isMuted == true) until?.takeIf { it > 0 } ?: Long.MAX_VALUE else 0
}
