package madang

import kotlinx.coroutines.delay
import kotlinx.coroutines.launch
import kotlinx.coroutines.sync.withPermit
import kotlinx.coroutines.withTimeoutOrNull
import madang.api.FileProgress
import madang.api.UploadedFile
import madang.api.decode
import madang.api.jsonOf
import java.net.URLEncoder
import kotlin.io.encoding.Base64

/** Upload sends one file. A large file goes in parts of files.append, and continues at the node's offset after a failure. */
internal class Upload(
    private val connection: Connection,
    private val owner: Owner,
    room: String,
    private val name: String,
    private val original: Boolean,
    private val content: Content,
    private val onProgress: (FileProgress) -> Unit = {},
) {
    private val api = connection.api
    private val platform = connection.platform
    private val path = "/rooms/${URLEncoder.encode(room, "UTF-8")}"
    private var partSize = SMALLEST_PART
    private var largestPart = LARGEST_PART // shrinks after a 413, and never grows again
    private var isBinary = true // false after a node or a proxy has refused files.append

    /** [unfinished] is the id of an upload that an earlier process began. */
    suspend fun run(unfinished: String? = null): UploadedFile = api.uploadSlots.withPermit {
        val file = if (content.size <= LARGEST_WHOLE) sendWhole() else null
        file ?: sendInParts(unfinished)
    }

    /** Returns null if the request is too large, because a proxy may still accept parts. */
    private suspend fun sendWhole(): UploadedFile? {
        val target = "$path/files?name=${URLEncoder.encode(name, "UTF-8")}" + if (original) "&original=true" else ""
        val data = content.read(0, LARGEST_WHOLE)
        try {
            return whenAdmitted { owner.authorized { api.upload(target, it, FILE_TYPE, data) } }.decode()
        } catch (error: MadangException) {
            if (!shrinksParts(error, data.size)) throw error
            return null
        }
    }

    private suspend fun sendInParts(unfinished: String?): UploadedFile {
        val description = mapOf<String, Any>("name" to name, "size" to content.size) +
            if (original) mapOf("original" to true) else emptyMap()
        var restarts = 0
        while (true) {
            val resumed = unfinished?.takeIf { restarts == 0 }?.let { FileProgress(upload = it) }
            val begun = resumed ?: whenAdmitted { put(description) }
            try {
                return sendParts(begun, isResumed = resumed != null)
            } catch (error: Exception) {
                freeSlot(begun.upload)
                if (error !is MadangException || error.code !in LOST_UPLOAD || restarts++ == RESTARTS) throw error
            }
        }
    }

    /** Retries while the node has no free upload slot, as when the user's other devices upload too. */
    private suspend fun <T> whenAdmitted(request: suspend () -> T): T {
        val retries = Retries()
        while (true) {
            try {
                return request()
            } catch (error: MadangException.RateLimited) {
                retries.pauseOrThrow(error)
            }
        }
    }

    /** Cancels an abandoned upload in the background. If that fails, the node evicts the upload after a minute. */
    private fun freeSlot(upload: String) {
        if (isBinary) connection.scope.launch { runCatching { append(mapOf("upload" to upload, "cancel" to true)) } }
    }

    private suspend fun sendParts(begun: FileProgress, isResumed: Boolean): UploadedFile {
        var progress = begun
        var retries = Retries()
        var hasFailed = isResumed // The node keeps the start of a broken part, so an empty part asks for the offset.
        while (true) {
            progress.file?.let { return it }
            onProgress(progress)
            val position = mapOf("upload" to progress.upload, "offset" to progress.offset)
            val data = content.read(progress.offset, if (hasFailed) 0 else minOf(partSize, largestPart))
            val isLast = progress.offset + data.size == content.size
            try {
                val next = if (hasFailed) put(position) else sendPart(position, data, isLast)
                if (next.offset > progress.offset) retries = Retries()
                progress = next
                hasFailed = false
            } catch (error: MadangException) {
                if (shrinksParts(error, data.size)) continue
                retries.pauseOrThrow(error)
                if (error.code == "offline") partSize = SMALLEST_PART
                hasFailed = true
            }
        }
    }

    /** Halves the size of parts if [error] is a 413 for [sent] bytes, and reports whether it did. */
    private fun shrinksParts(error: MadangException, sent: Int): Boolean {
        val shrinks = error.problem.status == 413L && sent > SMALLEST_LIMIT
        if (shrinks) largestPart = minOf(sent, largestPart) / 2
        return shrinks
    }

    private suspend fun sendPart(position: Map<String, Any>, data: ByteArray, isLast: Boolean): FileProgress {
        val began = platform.uptime()
        val next = put(position, data, isLast)
        val took = maxOf(platform.uptime() - began, 1)
        partSize = (data.size * minOf(PART_TIME.toDouble() / took, GROWTH)).toInt().coerceAtLeast(SMALLEST_PART)
        if (next.file == null) delay(PART_INTERVAL * api.uploads - took)
        return next
    }

    /** Sends a part, or only its start if that is all that files.put can take. */
    private suspend fun put(params: Map<String, Any>, data: ByteArray = ByteArray(0), isLast: Boolean = false): FileProgress {
        try {
            if (isBinary) return append(params, data, isLast)
        } catch (error: MadangException) {
            if (error.code != "unsupported") throw error
            isBinary = false
            largestPart = minOf(largestPart, LARGEST_ENCODED_PART)
        }
        val encoded = Base64.encode(data, 0, minOf(data.size, largestPart)).ifEmpty { null }
        val body = jsonOf(*params.toList().toTypedArray(), "data" to encoded)
        return sendInTime("$path/uploads", if (isLast) JSON_TYPE else PART_TYPE, "$body".toByteArray())
    }

    private suspend fun append(params: Map<String, Any>, data: ByteArray = ByteArray(0), isLast: Boolean = true): FileProgress {
        val query = params.entries.joinToString("&") { "${it.key}=${URLEncoder.encode("${it.value}", "UTF-8")}" }
        return sendInTime("$path/uploads?$query", if (isLast) LAST_APPEND_TYPE else APPEND_TYPE, data)
    }

    private suspend fun sendInTime(target: String, type: String, body: ByteArray): FileProgress {
        val response = owner.authorized { withTimeoutOrNull(STALL_TIME) { api.upload(target, it, type, body) } }
        if (response != null) return response.decode()
        api.nodes.failed(api.nodes.url)
        throw offline("the upload has stalled")
    }

    /** Retries spaces the attempts since the last progress. */
    private inner class Retries {
        private val end = platform.uptime() + LONGEST_OUTAGE
        private var pause = FIRST_RETRY
        private var withoutQuorum = 0

        suspend fun pauseOrThrow(error: MadangException) {
            if (error.code == "no_quorum") withoutQuorum++
            if (error.code !in REPEATABLE || withoutQuorum == TRIES_WITHOUT_QUORUM || platform.uptime() > end) throw error
            delay((error.problem.retryAfter ?: 0) * 1000 + platform.randomUpTo(pause))
            pause = minOf(2 * pause, LONGEST_RETRY)
        }
    }
}

private const val LARGEST_PART = 4 * 1024 * 1024
private const val LARGEST_ENCODED_PART = 128 * 1024
private const val SMALLEST_PART = 16 * 1024 // The slowest link carries it in 11 s.
private const val SMALLEST_LIMIT = 1024 // bytes; a 413 for a part of this size is final
private const val LARGEST_WHOLE = 256 * 1024
private const val GROWTH = 8.0 // max factor between two parts, so that some pass a buffering proxy between two breaks
private const val PART_TIME = 10_000L // The size of a part aims at this time, which is well below its deadline.
private const val PART_INTERVAL = 40L // Parts count as messages, and leave half of the default rate to the user.
private const val FIRST_RETRY = 500L
private const val LONGEST_RETRY = 8000L
private const val LONGEST_OUTAGE = 600_000L
private const val TRIES_WITHOUT_QUORUM = 8 // After these, the node that has the upload counts as dead.
private const val RESTARTS = 2
private val LOST_UPLOAD = listOf("not_found", "no_quorum")
private val REPEATABLE = listOf("offline", "rate_limited", "no_quorum", "outcome_unknown")
