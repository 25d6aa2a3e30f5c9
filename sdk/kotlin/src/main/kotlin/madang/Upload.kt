package madang

import kotlinx.coroutines.delay
import kotlinx.coroutines.withTimeoutOrNull
import kotlinx.serialization.json.JsonObject
import madang.api.FileProgress
import madang.api.UploadedFile
import madang.api.decode
import madang.api.jsonOf
import java.net.URLEncoder
import kotlin.io.encoding.Base64

/** Upload sends one file. A large file goes in parts of files.put, so a broken connection loses only one part. */
internal class Upload(private val account: Account, room: String, private val name: String, private val content: Spool) {
    private val api = account.connection.api
    private val platform = account.connection.platform
    private val path = "/rooms/${URLEncoder.encode(room, "UTF-8")}"
    private var partSize = SMALLEST_PART

    suspend fun run(): UploadedFile {
        api.uploads++
        try {
            return sendFile()
        } finally {
            api.uploads--
        }
    }

    private suspend fun sendFile(): UploadedFile {
        if (content.size <= LARGEST_WHOLE) {
            val target = "$path/files?name=${URLEncoder.encode(name, "UTF-8")}"
            return send(target, FILE_TYPE, content.read(0, LARGEST_WHOLE)).decode()
        }
        repeat(RESTARTS) {
            val begun = begin()
            try {
                return sendParts(begun)
            } catch (error: MadangException) {
                if (error.code !in LOST_UPLOAD) throw error
            }
        }
        return sendParts(begin())
    }

    private suspend fun begin() = put(jsonOf("name" to name, "size" to content.size), PART_TYPE)

    private suspend fun sendParts(begun: FileProgress): UploadedFile {
        var progress = begun
        while (true) {
            progress.file?.let { return it }
            progress = repeatPart(progress)
        }
    }

    private suspend fun repeatPart(progress: FileProgress): FileProgress {
        val end = platform.uptime() + LONGEST_OUTAGE
        var pause = FIRST_RETRY
        var withoutQuorum = 0
        while (true) {
            try {
                return sendPart(progress)
            } catch (error: MadangException) {
                if (error.code == "no_quorum") withoutQuorum++
                if (error.code !in REPEATABLE || withoutQuorum == TRIES_WITHOUT_QUORUM || platform.uptime() > end) throw error
                if (error.code == "offline") partSize = SMALLEST_PART
                delay((error.problem.retryAfter ?: 0) * 1000 + platform.randomUpTo(pause))
                pause = minOf(2 * pause, LONGEST_RETRY)
            }
        }
    }

    private suspend fun sendPart(progress: FileProgress): FileProgress {
        val began = platform.uptime()
        val data = content.read(progress.offset, partSize)
        val isLast = progress.offset + data.size == content.size
        val part = jsonOf("upload" to progress.upload, "offset" to progress.offset, "data" to Base64.encode(data))
        val next = put(part, if (isLast) JSON_TYPE else PART_TYPE)
        val took = maxOf(platform.uptime() - began, 1)
        partSize = (partSize * PART_TIME / took).toInt().coerceIn(SMALLEST_PART, LARGEST_PART)
        delay(PART_INTERVAL * api.uploads - took)
        return next
    }

    private suspend fun put(part: JsonObject, type: String): FileProgress {
        val response = withTimeoutOrNull(STALL_TIME) { send("$path/uploads", type, "$part".toByteArray()) }
        if (response != null) return response.decode()
        api.nodes.failed(api.nodes.url)
        throw offline("the upload has stalled")
    }

    private suspend fun send(target: String, type: String, body: ByteArray) =
        account.owner.authorized { api.upload(target, it, type, body) }
}

internal const val LARGEST_PART = 128 * 1024
private const val SMALLEST_PART = 16 * 1024 // The slowest link carries it in 11 s.
private const val LARGEST_WHOLE = 2 * LARGEST_PART
private const val PART_TIME = 10_000L // The size of a part aims at this time, which is well below its deadline.
private const val PART_INTERVAL = 40L // Parts count as messages, and leave half of the default rate to the user.
private const val FIRST_RETRY = 500L
private const val LONGEST_RETRY = 8000L
private const val LONGEST_OUTAGE = 600_000L
private const val TRIES_WITHOUT_QUORUM = 8 // After these, the node that has the upload counts as dead.
private const val RESTARTS = 2
private val LOST_UPLOAD = listOf("not_found", "no_quorum")
private val REPEATABLE = listOf("offline", "rate_limited", "no_quorum", "outcome_unknown")
