package madang

import kotlinx.coroutines.CancellationException
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.flow.StateFlow
import kotlinx.coroutines.flow.asStateFlow
import kotlinx.coroutines.launch
import kotlinx.coroutines.withContext
import kotlinx.serialization.json.JsonObject
import madang.api.Calls
import madang.api.EntryFilesItem
import madang.api.UploadedFile
import madang.api.json
import madang.api.jsonOf
import java.io.Closeable
import java.io.InputStream
import java.util.concurrent.atomic.AtomicBoolean

/** An open room. Its messages stay current until [close]. Any thread can call it. */
class Room internal constructor(private val open: OpenRoom, private val account: Account) : Closeable {
    private val connection = account.connection
    private val isClosed = AtomicBoolean()
    val id = open.id

    /** The oldest first, and those of the outbox last. */
    val messages: StateFlow<List<Message>> = open.messages.asStateFlow()

    /** The other users who type. */
    val typing: StateFlow<Set<String>> = open.typing.asStateFlow()

    /** The users who have the room open, including you. */
    val online: StateFlow<Online> = open.presence.shown.asStateFlow()

    /** Who has received and read each message. Only rooms of at most 100 members have receipts. */
    val receipts: StateFlow<Receipts> = open.readers.shown.asStateFlow()

    /** Why the user cannot read the room. */
    val problem: StateFlow<MadangException?> = open.problem.asStateFlow()

    suspend fun send(text: String) = send(Draft(text))

    /** Returns when the outbox has the message on disk. It throws if the store fails, so keep the user's text until then. */
    suspend fun send(draft: Draft) = write {
        val files = json.decodeFromString<List<EntryFilesItem>>(json.encodeToString(draft.files))
        add(id, topicLevel(draft.type), draft.envelope(), files.ifEmpty { null })
    }

    suspend fun edit(message: Message, text: String) = change(message, "edit", jsonOf("text" to text))

    suspend fun delete(message: Message) = change(message, "delete", jsonOf())

    /** Give the emoji with its variation selector, as keyboards do, since the broker counts that form. */
    suspend fun react(message: Message, emoji: String, isOn: Boolean = true) =
        change(message, "reaction", jsonOf("emoji" to emoji, "on" to isOn))

    /** Sends a refused message again, or the refused changes of a stored one. */
    suspend fun retry(message: Message) = write { refused(message).forEach { retry(it) } }

    suspend fun discard(message: Message) = write { refused(message).forEach { remove(it) } }

    /**
     * Takes a message out of the outbox, or the unsent changes of a stored one. It returns false if that is too late.
     * A message that was on its way when the connection broke may be stored all the same, and then appears again.
     */
    suspend fun cancel(message: Message): Boolean = write { cancel(unsent(message)) }

    /** Takes the newest message that the user has seen. The mentions up to that message end, also those in threads. */
    fun markRead(message: Message) = markRead(message, withThreads = true)

    /** Pass false if your screen hides the answers of threads. Their mentions wait for [MessageThread.markRead]. */
    fun markRead(message: Message, withThreads: Boolean) = later {
        val seq = open.timeline.markOf(message)
        account.list.markRead(id, seq)
        if (withThreads) account.threadMarks.markMentions(id, seq, open.timeline.mentions)
        account.changed(id)
    }

    /** Opens the thread of the message with this seq. Without a network it has the answers among [messages]. */
    suspend fun openThread(seq: Long): MessageThread = opening(connection.platform) {
        require(seq > 0) { "Only a stored message has a thread; wait until it has a seq." }
        if (account.isActive) account.openThread(id, seq) else throw loggedOut()
    }

    internal fun markRead(thread: MessageThread, message: Message) = later {
        val seq = thread.timeline.markOf(message)
        if (account.threadMarks.mark(id, thread.seq, seq)) {
            open.threadMarked(thread.seq, seq)
            account.changed(id)
        }
    }

    internal fun close(thread: MessageThread) {
        later { open.threads -= thread }
        close()
    }

    /** Call it at each key press. */
    fun type() = later(open::type)

    /** Adds a page of older messages, and returns whether there are more. */
    suspend fun loadOlder() = loadOlder(open.timeline)

    internal suspend fun loadOlder(timeline: Timeline) = confined {
        timeline.loadOlder(connection.online()).also {
            account.changed(id)
            account.show()
        }
    }

    /** Uploads a file for [Draft.files]. It needs a network to begin, and closes the stream. A large file outlasts outages. */
    suspend fun upload(name: String, content: () -> InputStream): UploadedFile = confined {
        Spool(connection.platform).use { spool ->
            spool.fill(content)
            Upload(account, id, name, spool).run()
        }
    }

    /** Returns the address of a file or of its preview, which needs no login for some hours. null means that there is none. */
    suspend fun fileUrl(fileId: String, isPreview: Boolean = false): String? = confined {
        val link = connection.online().call(Calls.filesLinks(room = id, ids = listOf(fileId))).links[fileId]
        (if (isPreview) link?.thumb else link?.url)?.let { connection.api.nodes.url + it }
    }

    override fun close() {
        if (!isClosed.getAndSet(true)) later { account.close(open) }
    }

    private suspend fun change(message: Message, type: String, data: JsonObject) = write {
        require(message.seq > 0) { "Only a stored message can change; wait until it has a seq." }
        add(id, type, jsonOf("target" to message.seq, "data" to data))
    }

    private fun unsent(message: Message) =
        account.outbox.of(id).filter { it.entry.cid == message.entry.cid || it.entry.target == message.seq }

    private fun refused(message: Message) = unsent(message).filter { it.isRefused }

    /** A screen that closes must not cancel the last message of its user. */
    private suspend fun <T> write(work: Outbox.() -> T): T = withContext(NonCancellable) {
        confined { account.outbox.work().also { account.show() } }
    }

    private suspend fun <T> confined(work: suspend () -> T) =
        withContext(connection.platform.dispatcher) { if (account.isActive) work() else throw loggedOut() }

    private fun later(work: () -> Unit) {
        connection.scope.launch { if (account.isActive) work() }
    }
}

/** Opens a room or a thread, and closes it again if the caller is cancelled meanwhile. */
internal suspend fun <T : Closeable> opening(platform: Platform, open: suspend () -> T): T {
    var opened: T? = null
    try {
        return withContext(platform.dispatcher) { open().also { opened = it } }
    } catch (cancelled: CancellationException) {
        opened?.close() // withContext has dropped its result
        throw cancelled
    }
}

internal fun topicLevel(name: String) = name.also {
    require(it.matches(Regex("[A-Za-z0-9_.:@=|~-]{1,300}"))) {
        "\"$it\" is not a valid id or type; use letters, digits and . _ : - (in user ids also @ | =)"
    }
}
