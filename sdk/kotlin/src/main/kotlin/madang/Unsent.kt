package madang

import kotlinx.serialization.Serializable
import kotlinx.serialization.json.JsonObject
import kotlinx.serialization.json.jsonObject
import madang.api.Entry
import madang.api.EntryFilesItem
import madang.api.Problem
import madang.api.UploadedFile
import madang.api.json
import madang.api.jsonOf

/** Unsent is a message, or a change of one, that the broker has not stored. [payload] omits the ids of [files]. */
@Serializable
internal data class Unsent(
    val place: Long,
    val payload: String,
    val entry: Entry,
    val problem: Problem? = null,
    val files: List<StoredFile> = emptyList(),
) {
    val isRefused: Boolean
        get() {
            val isFinal = problem?.code == if (needsUpload) "storage_full" else "internal"
            return isFinal || problem?.toException()?.isTemporary == false
        }
    val needsUpload get() = files.any { it.uploaded == null }
    val topic get() = "rooms/${entry.room}/send/${entry.type}"

    /** The entry with the uploaded files. */
    val fullEntry get() = entry.copy(
        files = (
            entry.files.orEmpty() + files.mapNotNull {
                it.uploaded
            }.asItems()
            ).ifEmpty { null },
    )

    /** The payload with the uploaded files. It depends only on saved fields, so each attempt sends the same bytes. */
    val fullPayload: String
        get() {
            if (files.isEmpty()) return payload
            val ids = jsonOf("files" to fullEntry.files?.map { it.id })
            return JsonObject(json.parseToJsonElement(payload).jsonObject + ids).toString()
        }

    fun asMessage() = Message(
        "cid ${entry.cid}",
        entry,
        if (isRefused) Delivery.REFUSED else Delivery.WAITING,
        problem,
        files.map {
            it.pending
        },
    )

    fun checkAge(now: Long) {
        if (now - entry.ts <= DEDUPE_WINDOW) return
        throw failure(400, "too_old", "The message has waited for 72 hours; check whether it has arrived.")
    }

    /** Returns the item for a new attempt. The node deletes a file that no message has claimed within a day. */
    fun retried(now: Long): Unsent {
        val hasLostFiles = problem?.code in listOf("not_found", "too_old")
        val next = files.map { StoredFile(it.key, it.name, it.size, uploaded = it.uploaded.takeUnless { hasLostFiles }) }
        return copy(problem = null, entry = entry.copy(ts = now), files = next)
    }
}

internal fun List<UploadedFile>.asItems() = json.decodeFromString<List<EntryFilesItem>>(json.encodeToString(this))

private const val DEDUPE_WINDOW = 72 * 3_600_000
