package madang

import kotlinx.coroutines.CoroutineDispatcher
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.Job
import kotlinx.coroutines.async
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.ensureActive
import kotlinx.coroutines.withTimeoutOrNull
import java.io.IOException
import java.io.InputStream
import java.io.OutputStream
import java.net.HttpURLConnection
import java.net.URI
import java.util.concurrent.atomic.AtomicLong
import kotlin.random.Random

/** Platform has the thread, the clock and the network of a chat. Tests replace them. */
internal open class Platform {
    /** All state of a chat belongs to this dispatcher, so it needs no locks. */
    open val dispatcher: CoroutineDispatcher = Dispatchers.IO.limitedParallelism(1)

    /** Runs the functions of the app and the work on files, which may block. */
    open val blocking: CoroutineDispatcher = Dispatchers.IO
    val nodeClock = NodeClock { now() }

    open fun now() = System.currentTimeMillis()

    /** The ms of a clock that nobody sets. */
    open fun uptime() = System.nanoTime() / 1_000_000

    open fun randomUpTo(most: Long) = Random.nextLong(most + 1)

    open fun socket(url: String, clientId: String, listener: Socket.Listener): Socket = HiveSocket(URI(url), clientId, listener)

    /** Waits for a function of the app. The function may ignore a cancellation, so it is no child of the caller. */
    suspend fun <T : Any> awaitApp(what: String, function: suspend () -> T): T {
        val work = CoroutineScope(blocking).async { function() }
        try {
            return withTimeoutOrNull(STALL_TIME) { work.await() }
                ?: throw failure(503, "offline", "The app has not delivered $what within 30 s. Check its source and the network.")
        } finally {
            work.cancel()
        }
    }

    /** Returns the body of the answer, and whether its status is a success. A request without a body is a GET. */
    open suspend fun request(url: String, token: String?, type: String, body: (() -> InputStream)?): Pair<String, Boolean> {
        val sent = AtomicLong()
        // A cancelled caller must not wait for a blocked socket, so the work is not its child.
        val work = CoroutineScope(Dispatchers.IO).async { body?.invoke().use { exchange(url, token, type, it, sent) } }
        try {
            if (type == FILE_TYPE) awaitUpload(work, sent::get)
            return work.await()
        } finally {
            work.cancel()
        }
    }

    private suspend fun exchange(
        url: String,
        token: String?,
        type: String,
        content: InputStream?,
        sent: AtomicLong,
    ): Pair<String, Boolean> {
        val http = URI(url).toURL().openConnection() as HttpURLConnection
        var staysOpen = false
        try {
            http.connectTimeout = CONNECT_TIME.toInt()
            http.readTimeout = if (type == FILE_TYPE) LONGEST_UPLOAD_WAIT else RESPONSE_TIME.toInt()
            http.instanceFollowRedirects = false
            http.doOutput = content != null
            http.setRequestProperty("Content-Type", type)
            // An idle connection may die with that of MQTT, so only the parts of an upload share one.
            if (type != PART_TYPE) http.setRequestProperty("Connection", "close")
            if (token != null) http.setRequestProperty("Authorization", "Bearer $token")
            if (type == FILE_TYPE) http.setChunkedStreamingMode(0)
            if (content != null) send(content, http.outputStream, sent)
            val isSuccess = http.responseCode < 300
            val isJson = "json" in http.contentType.orEmpty()
            if (isJson && http.date > 0) nodeClock.setRoughly(http.date)
            val isProxyPage = !isSuccess && !isJson
            val retryAfter = http.getHeaderField("Retry-After")?.toLongOrNull()
            if (isProxyPage && retryAfter != null) throw busy("the status is ${http.responseCode}", retryAfter)
            val text = (if (isSuccess) http.inputStream else http.errorStream)?.reader()?.use { it.readText() }
            staysOpen = isSuccess && type == PART_TYPE
            return text.orEmpty() to isSuccess
        } catch (error: IOException) {
            throw offline(error)
        } finally {
            if (!staysOpen) http.disconnect()
        }
    }

    /** Stops at a failed write, since an early refusal may wait. A failed read throws, so that no half of a file is stored. */
    private suspend fun send(content: InputStream, out: OutputStream, sent: AtomicLong) {
        val buffer = ByteArray(32 * 1024)
        do {
            currentCoroutineContext().ensureActive()
            val size = content.read(buffer)
            sent.addAndGet(size.toLong())
        } while (size >= 0 && runCatching { out.write(buffer, 0, size) }.isSuccess)
    }
}

/** Waits as long as the slowest link needs for the [sent] bytes. The kernel takes megabytes at once, and hides their progress. */
internal suspend fun awaitUpload(work: Job, sent: () -> Long) {
    var waited = 0L
    while (!work.isCompleted) {
        val left = CONNECT_TIME + RESPONSE_TIME + sent() / SLOWEST_LINK - waited
        if (left <= 0) throw offline("the upload has stalled")
        withTimeoutOrNull(left) { work.join() }
        waited += left
    }
}

internal const val JSON_TYPE = "application/json"
internal const val PART_TYPE = "application/json; charset=utf-8" // Another part of the upload follows on this connection.
internal const val FILE_TYPE = "application/octet-stream"
internal const val STALL_TIME = 30_000L
internal const val CONNECT_TIME = 30_000L
internal const val RESPONSE_TIME = 45_000L // a node waits 30 s for its quorum
private const val LONGEST_UPLOAD_WAIT = 3_600_000 // it only frees the thread
