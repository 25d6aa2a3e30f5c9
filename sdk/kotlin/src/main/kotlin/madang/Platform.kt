package madang

import kotlinx.coroutines.CoroutineDispatcher
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.Job
import kotlinx.coroutines.async
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.ensureActive
import kotlinx.coroutines.withTimeoutOrNull
import madang.api.json
import madang.api.string
import java.io.IOException
import java.io.InputStream
import java.io.OutputStream
import java.net.HttpURLConnection
import java.net.URI
import java.util.concurrent.atomic.AtomicLong
import kotlin.random.Random

/** Platform has the thread, the clock and the network of a chat. Tests replace them. */
internal open class Platform(proxyFallback: Boolean = false) {
    /** All state of a chat belongs to this dispatcher, so it needs no locks. */
    open val dispatcher: CoroutineDispatcher = Dispatchers.IO.limitedParallelism(1)

    /** Runs the functions of the app and the work on files, which may block. */
    open val blocking: CoroutineDispatcher = Dispatchers.IO
    val nodeClock = NodeClock { now() }
    private val fallback = ProxyFallback().takeIf { proxyFallback }

    open fun now() = System.currentTimeMillis()

    /** The ms of a clock that nobody sets. */
    open fun uptime() = System.nanoTime() / 1_000_000

    open fun randomUpTo(most: Long) = Random.nextLong(most + 1)

    open fun socket(url: String, clientId: String, listener: Socket.Listener): Socket =
        HiveSocket(URI(url), clientId, listener, fallback)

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
        val isAppend = type.startsWith(APPEND_TYPE)
        val expectsMore = type == PART_TYPE || type == APPEND_TYPE
        var staysOpen = false
        try {
            http.connectTimeout = CONNECT_TIME.toInt()
            http.readTimeout = if (type == FILE_TYPE) LONGEST_UPLOAD_WAIT else RESPONSE_TIME.toInt()
            http.instanceFollowRedirects = false
            if (isAppend || type == AVATAR_TYPE) http.requestMethod = "PUT"
            http.doOutput = content != null
            http.setRequestProperty("Content-Type", type)
            // An idle connection may die with that of MQTT, so only the parts of an upload share one.
            if (!expectsMore) http.setRequestProperty("Connection", "close")
            if (token != null) http.setRequestProperty("Authorization", "Bearer $token")
            if (type == FILE_TYPE) http.setChunkedStreamingMode(0)
            // A buffered part would be sent again, unasked, after a break. Its body is in memory, so available is its length.
            content?.available()?.takeIf { isAppend && it > 0 }?.let(http::setFixedLengthStreamingMode)
            if (content != null) send(content, http.outputStream, sent)
            val isSuccess = http.responseCode < 300
            val isJson = "json" in http.contentType.orEmpty()
            if (isJson && http.date > 0) nodeClock.setRoughly(http.date)
            val isProxyPage = !isSuccess && !isJson
            val retryAfter = http.getHeaderField("Retry-After")?.toLongOrNull()
            if (isProxyPage && retryAfter != null) throw busy("the status is ${http.responseCode}", retryAfter)
            val text = (if (isSuccess) http.inputStream else http.errorStream)?.reader()?.use { it.readText() }
            if (!isSuccess) refusalOfProxy(http.responseCode, text.orEmpty(), isAppend)?.let { throw it }
            staysOpen = isSuccess && expectsMore
            return text.orEmpty() to isSuccess
        } catch (error: IOException) {
            throw offline(error)
        } finally {
            if (!staysOpen) http.disconnect()
        }
    }

    /** Returns the error for a proxy's refusal of a request's size or method. A node's own refusal has a code. */
    private fun refusalOfProxy(status: Int, text: String, isAppend: Boolean): MadangException? = when {
        runCatching { json.parseToJsonElement(text).string("code") }.getOrNull() != null -> null
        status == 413 -> failure(413, "too_large", "A proxy has refused the request as too large. Raise its limit for bodies.")
        isAppend && status in REFUSED_METHOD -> failure(405, "unsupported", "A proxy has refused PUT. Allow that method.")
        else -> null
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
internal const val APPEND_TYPE = "application/offset+octet-stream" // a binary part, sent by PUT; another one follows
internal const val LAST_APPEND_TYPE = "$APPEND_TYPE; part=last"
internal const val FILE_TYPE = "application/octet-stream"
internal const val AVATAR_TYPE = "$FILE_TYPE; use=avatar" // a whole picture, sent by PUT
internal const val STALL_TIME = 30_000L
internal const val CONNECT_TIME = 30_000L
internal const val RESPONSE_TIME = 45_000L // a node waits 30 s for its quorum
private const val LONGEST_UPLOAD_WAIT = 3_600_000 // it only frees the thread
private val REFUSED_METHOD = listOf(403, 405, 501)
