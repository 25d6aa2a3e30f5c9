package madang

import kotlinx.coroutines.yield
import kotlinx.serialization.Serializable
import kotlinx.serialization.Transient
import madang.api.UploadedFile
import java.util.UUID

/** StoredFile is an attachment of an item in the outbox. */
@Serializable
internal data class StoredFile(
    val key: String, // of its pieces
    val name: String,
    val size: Long,
    val upload: String? = null, // id of the node's unfinished upload
    val uploaded: UploadedFile? = null,
    val original: Boolean = false,
    @Transient val sent: Long = 0, // bytes that the node has confirmed
) {
    val pending get() = PendingFile(name, size, if (uploaded != null) 1.0 else sent.toDouble() / maxOf(size, 1))
}

/** FilePieces stores the content of waiting files in base64 pieces, so that no file has to fit into memory. */
internal class FilePieces(private val saved: Section, private val platform: Platform, private val isActive: () -> Boolean) {
    /** Copies the attachments into the store and passes them to [keep]. After a failure it deletes the copies. */
    suspend fun copy(attachments: List<Attachment>, keep: (List<StoredFile>) -> Unit) {
        val files = ArrayList<StoredFile>()
        try {
            for (attachment in attachments) {
                Spool(platform).use { spool ->
                    spool.fill(attachment.content)
                    files += StoredFile("${UUID.randomUUID()}", attachment.name, spool.size, original = attachment.original)
                    write(files.last(), spool)
                }
            }
            if (isActive()) keep(files) else throw loggedOut()
        } catch (error: Exception) {
            runCatching { files.forEach(::delete) } // The next launch deletes what a failing store keeps.
            throw error
        }
    }

    private suspend fun write(file: StoredFile, content: Content) {
        for (offset in 0 until file.size step PIECE_BYTES) {
            val bytes = content.read(offset, PIECE_BYTES.toInt())
            if (!isActive()) throw loggedOut()
            saved.saveBytes(keyOf(file, offset), bytes)
        }
    }

    fun contentOf(file: StoredFile) = object : Content {
        override val size = file.size

        override suspend fun read(offset: Long, most: Int): ByteArray {
            val bytes = ByteArray(minOf(most.toLong(), size - offset).toInt())
            var filled = 0
            while (filled < bytes.size) {
                val at = offset + filled
                val piece = saved.loadBytes(keyOf(file, at))
                    ?: throw failure(
                        404,
                        "not_found",
                        "The store has lost ${file.name}; discard the message and attach it again.",
                    )
                val start = (at % PIECE_BYTES).toInt()
                val count = minOf(piece.size - start, bytes.size - filled)
                piece.copyInto(bytes, filled, start, start + count)
                filled += count
                yield() // The chat's packets need this thread too.
            }
            return bytes
        }
    }

    fun delete(file: StoredFile) = (0 until file.size step PIECE_BYTES).forEach { saved.delete(keyOf(file, it)) }

    /** Deletes the pieces of all other files, which a kill can leave behind. */
    fun retain(files: List<StoredFile>) {
        val kept = files.map { it.key }.toSet()
        saved.keys().filter { it.substringBefore("/") !in kept }.forEach(saved::delete)
    }

    private fun keyOf(file: StoredFile, offset: Long) = "${file.key}/${offset / PIECE_BYTES}"
}

private const val PIECE_BYTES = 192 * 1024L // 256 kB in base64
