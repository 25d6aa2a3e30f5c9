package madang

import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.async
import kotlinx.coroutines.launch
import kotlinx.coroutines.withContext
import kotlinx.coroutines.withTimeoutOrNull
import java.io.Closeable
import java.io.File
import java.io.IOException
import java.io.InputStream
import java.io.RandomAccessFile

/** Content is the source of an upload. */
internal interface Content {
    val size: Long

    suspend fun read(offset: Long, most: Int): ByteArray
}

/** Spool copies a stream of the app to a temporary file. An upload in parts needs the size first, and may read bytes twice. */
internal class Spool(private val platform: Platform) :
    Content,
    Closeable {
    private val path = File.createTempFile("madang", null)
    private val file = RandomAccessFile(path, "rw").also { path.delete() } // A killed app then leaves nothing behind.
    override val size get() = file.length()

    suspend fun fill(content: () -> InputStream) {
        val stream = awaitApp { content() }
        val buffer = ByteArray(128 * 1024)
        try {
            do {
                val count = awaitApp { stream.read(buffer).also { if (it > 0) file.write(buffer, 0, it) } }
            } while (count >= 0)
            awaitApp { stream.close() }
        } catch (error: Exception) {
            CoroutineScope(platform.blocking).launch { runCatching { stream.close() } } // It may wait for a blocked read.
            throw if (error is IOException) offline(error) else error
        }
    }

    override suspend fun read(offset: Long, most: Int) = withContext(platform.blocking) {
        file.seek(offset)
        ByteArray(minOf(most.toLong(), size - offset).toInt()).also { file.readFully(it) }
    }

    /** Waits for a function of the app. The function may ignore a cancellation, so it is no child of the caller. */
    private suspend fun <T : Any> awaitApp(function: () -> T): T {
        val work = CoroutineScope(platform.blocking).async { function() }
        try {
            return withTimeoutOrNull(LONGEST_READ) { work.await() }
                ?: throw failure(503, "offline", "The file's stream has stalled for 75 s. Check its source and the network.")
        } finally {
            work.cancel()
        }
    }

    override fun close() {
        file.close()
        path.delete() // Windows deletes no open file.
    }
}

private const val LONGEST_READ = 75_000L // ms; more than the minute for which a node waits for the bytes of a request
