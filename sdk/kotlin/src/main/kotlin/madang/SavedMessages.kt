package madang

import madang.api.decode
import madang.api.json

/** SavedMessages has one range of each saved room (rule 23 of docs/build/clients.md). */
internal class SavedMessages(private val saved: Section) {
    /** Has each saved room, with the time at which its first message expires. */
    private val expiries by lazy {
        saved.keys().groupBy { it.substringBefore("/") }.mapValuesTo(HashMap()) { (room, keys) ->
            val index = SavedList(saved, room).apply { sweep(keys) }.index
            index.rows.minOfOrNull { it.decode<Row>().entry.expiresAt } ?: index.expiresAt
        }
    }

    val rooms: Set<String> get() = expiries.keys

    fun expiredRooms(now: Long) = expiries.filterValues { it <= now }.keys

    fun load(room: String): SavedRange {
        val list = SavedList(saved, room)
        val texts = list.texts() ?: return SavedRange()
        val rows = texts.mapNotNull { runCatching { json.decodeFromString<Row>(it) }.getOrNull() }
        return SavedRange(if (rows.size < texts.size) 0 else list.index.seen, rows) // A new page replaces a damaged range.
    }

    fun save(room: String, range: SavedRange) {
        val expiry = range.rows.minOfOrNull { it.entry.expiresAt } ?: Long.MAX_VALUE
        SavedList(saved, room).save(SavedList.Index(seen = range.seen, expiresAt = expiry), range.rows)
        expiries[room] = expiry
    }

    fun retain(rooms: Set<String>) {
        for (room in expiries.keys - rooms) {
            SavedList(saved, room).delete()
            expiries.remove(room)
        }
    }
}
