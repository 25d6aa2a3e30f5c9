package madang.api

import kotlinx.serialization.json.Json
import kotlinx.serialization.json.JsonArray
import kotlinx.serialization.json.JsonElement
import kotlinx.serialization.json.JsonNull
import kotlinx.serialization.json.JsonObject
import kotlinx.serialization.json.JsonPrimitive
import kotlinx.serialization.json.decodeFromJsonElement
import kotlinx.serialization.json.longOrNull

internal val json = Json {
    ignoreUnknownKeys = true
    coerceInputValues = true
}

/** Makes an object of the fields that are not null. */
internal fun jsonOf(vararg fields: Pair<String, Any?>) =
    JsonObject(fields.filter { it.second != null }.associate { it.first to elementOf(it.second) })

internal fun elementOf(value: Any?): JsonElement = when (value) {
    null -> JsonNull
    is JsonElement -> value
    is String -> JsonPrimitive(value)
    is Number -> JsonPrimitive(value)
    is Boolean -> JsonPrimitive(value)
    is List<*> -> JsonArray(value.map(::elementOf))
    is Map<*, *> -> JsonObject(value.entries.associate { "${it.key}" to elementOf(it.value) })
    else -> error("${value.javaClass} has no form in JSON.")
}

internal inline fun <reified T> JsonElement.decode(): T = json.decodeFromJsonElement(this)

// Users send any JSON, so these return null for a value of another type.
private fun JsonElement.primitive(key: String) = (this as? JsonObject)?.get(key) as? JsonPrimitive

internal fun JsonElement.string(key: String) = primitive(key)?.takeIf { it.isString }?.content

internal fun JsonElement.number(key: String) = primitive(key)?.longOrNull

internal fun JsonElement.isTrue(key: String, default: Boolean = false) = primitive(key)?.let { it.content == "true" } ?: default
