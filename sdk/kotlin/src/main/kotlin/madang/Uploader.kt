package madang

import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Job
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.delay
import kotlinx.coroutines.ensureActive
import kotlinx.coroutines.launch

/** Uploader uploads the files of the outbox, one at a time in each room. An upload outlasts the connection that began it. */
internal class Uploader(
    private val scope: CoroutineScope,
    private val connection: Connection,
    private val owner: Owner,
    private val pieces: FilePieces,
    private val outbox: Outbox,
) {
    private val workers = HashMap<String, Job>() // by room
    private val running = HashMap<Long, Job>() // by the place of the item

    fun start(room: String) {
        if (workers[room]?.isActive == true || next(room) == null) return
        workers[room] = scope.launch {
            while (true) {
                val item = next(room) ?: break
                launch { attempt(item) }.also { running[item.place] = it }.join()
                running.remove(item.place)
            }
        }
    }

    fun abort(item: Unsent) = running[item.place]?.cancel()

    private fun next(room: String) =
        if (connection.identifiedLink == null) null else outbox.of(room).find { it.needsUpload && !it.isRefused }

    private suspend fun attempt(item: Unsent) {
        try {
            upload(item)
        } catch (error: Exception) {
            currentCoroutineContext().ensureActive()
            connection.problem.value = error // The store has failed, as on a full disk.
            delay(STORE_RETRY_DELAY)
        }
    }

    private suspend fun upload(item: Unsent) {
        try {
            item.checkAge(connection.platform.now())
            for (file in item.files.filter { it.uploaded == null }) upload(item, file)
        } catch (error: MadangException) {
            // The connection decides whether a login has expired, so that is no refusal of the message.
            val cause = if (error is MadangException.Unauthenticated) offline(error) else error
            outbox.update(item.place) { it.copy(problem = cause.problem) }
            if (cause.isTemporary) delay(cause.retryDelay)
        }
    }

    private suspend fun upload(item: Unsent, file: StoredFile) {
        var upload = file.upload
        val uploaded = Upload(connection, owner, item.entry.room, file.name, file.original, pieces.contentOf(file)) { progress ->
            val isNew = progress.upload != upload
            upload = progress.upload
            outbox.update(item.place, saves = isNew) { it.with(file.copy(upload = progress.upload, sent = progress.offset)) }
        }.run(file.upload)
        outbox.update(item.place) { it.with(file.copy(upload = null, uploaded = uploaded)) }
    }

    private fun Unsent.with(file: StoredFile) = copy(files = files.map { if (it.key == file.key) file else it }, problem = null)
}

private const val STORE_RETRY_DELAY = 30_000L
