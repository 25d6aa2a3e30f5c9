package madang

import kotlinx.coroutines.CancellationException
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.StateFlow
import kotlinx.coroutines.flow.asSharedFlow
import kotlinx.coroutines.flow.asStateFlow
import kotlinx.coroutines.launch
import kotlinx.coroutines.withContext
import kotlinx.serialization.json.JsonObject
import madang.api.Calls
import madang.api.ListedMember
import madang.api.UploadedFile
import madang.api.jsonOf
import java.io.Closeable
import java.io.InputStream
import java.util.concurrent.atomic.AtomicBoolean

/** An open room. Its messages stay current until [close]. Any thread can call it. */
class Room internal constructor(private val open: OpenRoom, private val account: Account) :
    RoomApi,
    Closeable {
    private val connection = account.connection
    private val isClosed = AtomicBoolean()
    override val id = open.id

    /** The oldest first, and those of the outbox last. */
    override val messages: StateFlow<List<Message>> = open.messages.asStateFlow()

    /** Whether [messages] are loaded and follow the node. */
    override val isCurrent: StateFlow<Boolean> = open.isCurrent.asStateFlow()

    override val details: StateFlow<RoomDetails> by lazy {
        later {
            if (!open.details.isWanted) {
                open.details.isWanted = true
                account.loadDetails(open)
            }
        }
        open.details.shown.asStateFlow()
    }

    /** The members, or the first 100 of a larger room. It is empty until the node has listed them, and for a guest. */
    override val members: StateFlow<List<ListedMember>> by lazy {
        later(open.readers::wantMembers)
        open.readers.members.asStateFlow()
    }

    /** The number of users and guests who have the room open; 0 without a connection. */
    override val viewers: StateFlow<Long> = open.presence.viewers.asStateFlow()

    /** The new cheers of each second, as counts by name. */
    override val cheers: Flow<Map<String, Long>> = open.cheers.asSharedFlow()

    /** The other users who type. */
    override val typing: StateFlow<Set<String>> = open.typing.asStateFlow()

    /** The users who have the room open, including you. */
    override val online: StateFlow<Online> = open.presence.shown.asStateFlow()

    /** Who has received and read each message. Only rooms of at most 100 members have receipts. */
    override val receipts: StateFlow<Receipts> = open.readers.shown.asStateFlow()

    /** Why the user cannot read the room. */
    override val problem: StateFlow<MadangException?> = open.problem.asStateFlow()

    override suspend fun send(text: String) = send(Draft(text))

    /** Returns when the outbox has the message on disk. It throws if the store fails, so keep the user's text until then. */
    override suspend fun send(draft: Draft) = write { add(id, topicLevel(draft.type), draft.envelope(), draft.files) }

    /**
     * Returns when the store has a copy of the files. They upload when the chat is online, also after a restart.
     * Messages of a room keep the order of the calls. A text overtakes an upload only after waiting 10 s for it.
     */
    override suspend fun sendFiles(attachments: List<Attachment>, draft: Draft) = write { add(id, draft, attachments) }

    /** Returns a file of [Message.uploads] for a local thumbnail, or null once the message has left the outbox. */
    override suspend fun readPending(message: Message, index: Int): ByteArray? = confined {
        val file = unsent(message).firstNotNullOfOrNull { it.files.getOrNull(index) }
        try {
            file?.let { account.outbox.read(it) }
        } catch (_: MadangException.NotFound) {
            null // The acknowledgement came during the read.
        }
    }

    /** Returns the preview of a picture, or null if it has none. A cached preview needs no network. */
    override suspend fun preview(fileId: String): ByteArray? = confined { account.preview(open, fileId) }

    override suspend fun edit(message: Message, text: String) = change(message, "edit", jsonOf("text" to text))

    override suspend fun delete(message: Message) = change(message, "delete", jsonOf())

    /** Give the emoji with its variation selector, as keyboards do, since the broker counts that form. */
    suspend fun react(message: Message, emoji: String, isOn: Boolean = true) =
        change(message, "reaction", jsonOf("emoji" to emoji, "on" to isOn))

    override suspend fun react(message: Message, emoji: String) = react(message, emoji, isOn = true)

    override suspend fun removeReaction(message: Message, emoji: String) = react(message, emoji, isOn = false)

    /** Sends a refused message again, or the refused changes of a stored one. */
    override suspend fun retry(message: Message) = write { refused(message).forEach { retry(it) } }

    override suspend fun discard(message: Message) = write { refused(message).forEach { remove(it) } }

    /**
     * Takes a message out of the outbox, or the unsent changes of a stored one. It returns false if that is too late.
     * A message that was on its way when the connection broke may be stored all the same, and then appears again.
     */
    override suspend fun cancel(message: Message): Boolean = write { cancel(unsent(message)) }

    /** Takes the newest message that the user has seen. The mentions up to that message end, also those in threads. */
    override fun markRead(message: Message) = markRead(message, withThreads = true)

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

    /** Opens a window on the room's messages and events. It returns at once, and loads its first page when online. */
    override suspend fun openFeed(start: FeedStart): Feed = opening(connection.platform) {
        if (account.isActive) account.openFeed(id, start) else throw loggedOut()
    }

    internal suspend fun loadPage(window: Window, load: suspend (Link) -> Boolean) = confined {
        val link = connection.online()
        window.updating?.join()
        if (!window.hasPage) throw offline("the feed has no first page")
        load(link).also { showChange() }
    }

    internal suspend fun jumpToNewest(window: Window): Unit = confined {
        if (window.leaveForNewest()) account.reload(window)
        window.updating?.join()
        showChange()
    }

    internal fun close(window: Window) {
        later {
            window.updating?.cancel()
            open.windows -= window
        }
        close()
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
    override fun type() = later(open::type)

    /** Sends a cheer, such as `heart`. Without a connection it is dropped. */
    override fun cheer(name: String) {
        val topic = "rooms/$id/cheer/${topicLevel(name)}"
        later { connection.link?.notify(topic, "") }
    }

    /** Adds a page of older messages, and returns whether there are more. */
    override suspend fun loadOlder() = loadOlder(open.timeline)

    internal suspend fun loadOlder(timeline: Timeline) = confined {
        timeline.loadOlder(connection.online()).also { showChange() }
    }

    private fun showChange() {
        if (!account.isActive) return
        account.changed(id)
        account.show()
    }

    /** Uploads a file for [Draft.files]. It needs a network to begin, and closes the stream. A large file outlasts outages. */
    suspend fun upload(name: String, content: () -> InputStream): UploadedFile = upload(name, false, content)

    /** [original] keeps the metadata of a photo or video. Without it, the node refuses one whose location it cannot remove. */
    suspend fun upload(name: String, original: Boolean, content: () -> InputStream): UploadedFile = confined {
        Spool(connection.platform).use { spool ->
            spool.fill(content)
            Upload(connection, account.owner, id, name, original, spool).run()
        }
    }

    /** Returns the address of a file or of its preview, which needs no login for some hours. null means that there is none. */
    suspend fun fileUrl(fileId: String, isPreview: Boolean = false): String? = confined {
        val link = connection.online().call(Calls.filesLinks(room = id, ids = listOf(fileId))).links[fileId]
        (if (isPreview) link?.thumb else link?.url)?.let { connection.api.nodes.url + it }
    }

    override suspend fun fileUrl(fileId: String) = fileUrl(fileId, isPreview = false)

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
    private suspend fun <T> write(work: suspend Outbox.() -> T): T = withContext(NonCancellable) {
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
