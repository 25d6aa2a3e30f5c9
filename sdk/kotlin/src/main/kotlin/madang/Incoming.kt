package madang

import kotlinx.serialization.KSerializer
import kotlinx.serialization.json.JsonArray
import kotlinx.serialization.json.JsonElement
import kotlinx.serialization.json.JsonObject
import madang.api.Entry
import madang.api.ListedRoom
import madang.api.json
import madang.api.jsonOf

/** Decoding gives a missing field its default. */
internal val Entry.isWellFormed get() = seq > 0 && type != "" && from.user != ""

/** Decodes a value without the malformed items of its lists, so that they hide no room (rule 15 of docs/build/clients.md). */
internal fun <T> KSerializer<T>.decodeReadable(value: JsonElement): T =
    decodeOrNull(value) ?: json.decodeFromJsonElement(this, prune(value) { decodeOrNull(it) != null })

/** Returns a row of the list of rooms, unless more than its preview is malformed. */
internal fun rowOf(value: JsonElement) = runCatching { ListedRoom.serializer().decodeReadable(value) }.getOrNull()

internal fun <T> KSerializer<T>.decodeOrNull(value: JsonElement): T? = try {
    json.decodeFromJsonElement(this, value)
} catch (_: IllegalArgumentException) {
    null
}

/** Tries each item alone, which works because all fields have defaults. A malformed row of a room loses its preview. */
private fun prune(value: JsonElement, decodes: (JsonElement) -> Boolean): JsonElement {
    val decodesAsItem = { item: JsonElement -> decodes(JsonArray(listOf(item))) }
    if (decodes(value)) return value
    return when (value) {
        is JsonArray -> JsonArray(value.map { prune(it, decodesAsItem) }.filter(decodesAsItem))
        is JsonObject -> JsonObject((value - "last").mapValues { (key, field) -> prune(field) { decodes(jsonOf(key to it)) } })
        else -> value
    }
}
