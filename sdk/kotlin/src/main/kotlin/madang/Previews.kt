package madang

import kotlinx.serialization.Serializable
import madang.api.Calls
import madang.api.Entry
import madang.api.EntryFilesItem
import java.io.ByteArrayOutputStream
import kotlin.io.encoding.Base64

/** Previews caches the previews of pictures by file id, and evicts the least recently used ones. */
internal class Previews(private val saved: Section) {
    /** Item names the message of a preview. [size] counts its base64 text. */
    @Serializable
    data class Item(val id: String, val room: String, val seq: Long, val size: Int, val expiresAt: Long = Long.MAX_VALUE)

    private val content = saved.section("preview")
    private var stored = saved.load<List<Item>>(INDEX).orEmpty()
    var items = stored // the least recently used first
        private set

    init {
        (content.keys() - items.map { it.id }.toSet()).forEach(content::delete) // A kill can come before the save of the index.
    }

    fun get(room: String, id: String, now: Long): ByteArray? {
        val item = items.find { it.id == id && it.room == room && it.expiresAt > now } ?: return null
        items = items - item + item
        return content.loadBytes(id)
    }

    fun put(message: Entry, room: String, id: String, bytes: ByteArray) {
        val item = Item(id, room, message.seq, bytes.size / 3 * 4, message.expiresAt)
        var excess = items.sumOf { it.size } + item.size - CACHE_BYTES
        remove { old -> (old.id == id || excess > 0).also { if (it) excess -= old.size } }
        content.saveBytes(id, bytes)
        items += item
    }

    fun remove(hasGone: (Item) -> Boolean) {
        for (item in items.filter(hasGone)) {
            content.delete(item.id)
            items -= item
        }
    }

    fun save() {
        if (items != stored) saved.save(INDEX, items)
        stored = items
    }
}

/** Whether the file has a preview, or is a picture small enough to serve as its own. */
internal val EntryFilesItem.hasPreview get() = thumb == true || (type.startsWith("image/") && size <= SMALL_PICTURE)

/** Downloads a file or its thumbnail, and returns null if the node has none. */
internal suspend fun Link.download(room: String, id: String, isThumb: Boolean): ByteArray? {
    val bytes = ByteArrayOutputStream()
    try {
        do {
            val part = call(Calls.filesGet(id = id, room = room, offset = bytes.size().toLong(), thumb = isThumb))
            bytes.write(Base64.decode(part.data))
        } while (part.more)
    } catch (_: MadangException.NotFound) {
        return null
    }
    return bytes.toByteArray()
}

private const val INDEX = "previews"
private const val CACHE_BYTES = 16_000_000
private const val SMALL_PICTURE = 256 * 1024 // bytes
