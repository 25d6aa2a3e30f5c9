package madang

import kotlinx.serialization.json.JsonElement
import kotlinx.serialization.json.JsonObject
import madang.api.number
import madang.api.string

/** Something that has happened in a room. The message's `from` did it. */
data class RoomEvent(
    /** Such as `joined`, `left`, `muted`, `pinned` or `announced`. Newer nodes may add types. */
    val type: String,
    /** The user whom it concerns. */
    val user: String? = null,
    /** The text of an announcement. */
    val text: String? = null,
    val reason: String? = null,
    /** When a mute or a ban expires, in ms since the epoch. */
    val until: Long? = null,
    /** The new interval of the slow mode. */
    val seconds: Long? = null,
    /** The seq of the message that was pinned or unpinned. */
    val target: Long? = null,
)

internal fun eventOf(data: JsonElement) = RoomEvent(
    type = data.string("event") ?: "unknown",
    user = data.string("user"),
    text = (data as? JsonObject)?.get("announcement")?.string("text"),
    reason = data.string("reason"),
    until = data.number("until"),
    seconds = data.number("seconds"),
    target = data.number("target"),
)
