package madang

import kotlinx.serialization.Serializable
import kotlinx.serialization.json.JsonElement
import kotlinx.serialization.json.JsonObject
import madang.api.Entry
import madang.api.EntryAnswers
import madang.api.EntryAnswersLast
import madang.api.EntryEdited
import madang.api.Problem
import madang.api.UploadedFile
import madang.api.isTrue
import madang.api.jsonOf
import madang.api.string

enum class Delivery { WAITING, REFUSED, SENT }

/**
 * A message with its edits and reactions. [entry] has all fields; its `seq` is 0 until the broker has stored it.
 * [key] stays the same meanwhile, for a list on the screen. [delivery] and [problem] also cover your changes of the message.
 */
data class Message(
    val key: String,
    val entry: Entry,
    val delivery: Delivery = Delivery.SENT,
    val problem: Problem? = null,
    /** The files of `sendFiles`, until the broker has stored the message. */
    val uploads: List<PendingFile> = emptyList(),
) {
    // Apps that were compiled before uploads was added call this constructor and this copy.
    constructor(key: String, entry: Entry, delivery: Delivery = Delivery.SENT, problem: Problem? = null) :
        this(key, entry, delivery, problem, emptyList())

    fun copy(
        key: String = this.key,
        entry: Entry = this.entry,
        delivery: Delivery = this.delivery,
        problem: Problem? = this.problem,
    ) = Message(key, entry, delivery, problem, uploads)

    val seq get() = entry.seq
    val from get() = entry.from

    /** null if the data has no text. While [isStreaming], it is the text so far. */
    val text get() = entry.data.string("text")
    val isEdited get() = entry.edited != null
    val isDeleted get() = entry.deleted == true
    val isStreaming get() = entry.open == true

    /** The counts of the thread that this message begins, or null without answers. */
    val answers get() = entry.answers

    /** What has happened in the room, if this row of a [Feed] is a system entry. */
    val event get() = if (entry.type == "system") eventOf(entry.data) else null
}

/** A message to send, with the fields of the envelope in docs/reference/mqtt.md. [data] replaces [text]. */
data class Draft(
    val text: String? = null,
    val files: List<UploadedFile> = emptyList(),
    val type: String = "text",
    val data: JsonElement? = null,
    val replyTo: Long? = null,
    val thread: Long? = null,
    val mentions: List<String>? = null,
    val ttl: Long? = null,
    val meta: JsonObject? = null,
    val isSilent: Boolean = false,
) {
    internal fun envelope() = jsonOf(
        "data" to (data ?: jsonOf("text" to text)),
        "files" to files.map { it.id }.ifEmpty { null },
        "reply_to" to replyTo,
        "thread" to thread,
        "mentions" to mentions,
        "ttl" to ttl,
        "meta" to meta,
        "silent" to isSilent.takeIf { it },
    )
}

internal val Entry.isMessage get() = type !in listOf("edit", "delete", "reaction", "system")

internal val Entry.expiresAt get() = ttl?.let { ts + it * 1000 } ?: Long.MAX_VALUE

/** The seq of the message's last edit, or else its own. An edit can add a mention. */
internal val Entry.revision get() = edited?.seq ?: seq

/** Returns the first message of a thread after a new answer. */
internal fun Entry.answeredBy(answer: Entry, me: String): Entry {
    val old = answers ?: EntryAnswers()
    val isUnread = answer.from.user != me && answer.seq > (old.read ?: 0)
    val last = EntryAnswersLast(from = answer.from, seq = answer.seq, ts = answer.ts)
    val unread = if (isUnread) (old.unread ?: 0) + 1 else old.unread
    return copy(answers = old.copy(count = old.count + 1, last = last, unread = unread))
}

/** Returns the message after an edit, a deletion or a reaction (rule 11 of docs/build/clients.md). */
internal fun Entry.changedBy(change: Entry, me: String): Entry = when (change.type.takeIf { deleted != true }) {
    "delete" -> Entry(room = room, seq = seq, n = n, ts = ts, type = type, from = from, cid = cid, ttl = ttl, deleted = true)
        .copy(data = jsonOf(), thread = thread, answers = answers)

    "edit" -> copy(
        data = change.data,
        encoding = change.encoding,
        meta = change.meta ?: meta,
        mentions = change.mentions ?: mentions,
        open = null,
        annotations = null,
        end = change.end ?: end,
        edited = EntryEdited(seq = change.seq, ts = change.ts).takeIf { change.end == null },
    )

    "reaction" -> reacted(change.data.string("emoji").orEmpty(), change.data.isTrue("on", true), change.from.user == me)

    else -> this
}

/** The annotations of a message, as a tally announces them. [ver] is the revision that they describe. */
@Serializable
internal class Annotations(val ver: Long, val value: Map<String, JsonElement>? = null)

internal fun Entry.annotated(next: Annotations): Entry =
    if (deleted == true || next.ver < revision) this else copy(annotations = next.value)

private fun Entry.reacted(emoji: String, isOn: Boolean, isMine: Boolean): Entry {
    val own = mine.orEmpty()
    if (isMine && isOn == emoji in own) return this
    val count = (reactions?.get(emoji) ?: 0) + if (isOn) 1 else -1
    val counted = copy(reactions = (reactions.orEmpty() + (emoji to count)).filterValues { it > 0 })
    return if (isMine) counted.copy(mine = if (isOn) own + emoji else own - emoji) else counted
}
