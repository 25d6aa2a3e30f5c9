package madang

import madang.api.json
import kotlin.io.encoding.Base64

/** Keeps texts across restarts. A chat calls it off the main thread, one call at a time. Android has `SqliteStore`. */
interface Store {
    fun keys(): List<String>

    operator fun get(key: String): String?

    /** Returns when the whole text is on disk. null deletes it. */
    operator fun set(key: String, value: String?)
}

/** Section has the keys of a store that begin with a prefix, with values in JSON. */
internal class Section(val store: Store, val prefix: String) {
    fun keys() = store.keys().filter { it.startsWith(prefix) }.map { it.removePrefix(prefix) }

    fun section(name: String) = Section(store, "$prefix$name/")

    inline fun <reified T> load(key: String): T? = store[prefix + key]?.let { json.decodeFromString<T>(it) }

    inline fun <reified T> save(key: String, value: T) = store.set(prefix + key, json.encodeToString(value))

    fun loadBytes(key: String) = store[prefix + key]?.let { Base64.decode(it) }

    fun saveBytes(key: String, bytes: ByteArray) = store.set(prefix + key, Base64.encode(bytes))

    fun delete(key: String) = store.set(prefix + key, null)

    fun clear() = keys().forEach(::delete)
}
