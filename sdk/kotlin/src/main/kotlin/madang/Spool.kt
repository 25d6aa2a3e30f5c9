package madang

import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.launch
import kotlinx.coroutines.withContext
import java.io.Closeable
import java.io.File
import java.io.IOException
import java.io.InputStream
import java.io.RandomAccessFile

/** Spool copies a stream of the app to a temporary file. An upload in parts needs the size first, and may read bytes twice. */
internal class Spool(private val platform: Platform) : Closeable {
    private val path = File.createTempFile("madang", null)
    private val file = RandomAccessFile(path, "rw").also { path.delete() } // A killed app then leaves nothing behind.
    val size get() = file.length()

    suspend fun fill(content: () -> InputStream) {
        val stream = platform.awaitApp("the file") { content() }
        val buffer = ByteArray(LARGEST_PART)
        try {
            do {
                val count = platform.awaitApp("the file") { stream.read(buffer).also { if (it > 0) file.write(buffer, 0, it) } }
            } while (count >= 0)
            platform.awaitApp("the file") { stream.close() }
        } catch (error: Exception) {
            CoroutineScope(platform.blocking).launch { runCatching { stream.close() } } // It may wait for a blocked read.
            throw if (error is IOException) offline(error) else error
        }
    }

    suspend fun read(offset: Long, most: Int) = withContext(platform.blocking) {
        file.seek(offset)
        ByteArray(minOf(most.toLong(), size - offset).toInt()).also { file.readFully(it) }
    }

    override fun close() {
        file.close()
        path.delete() // Windows deletes no open file.
    }
}
