package madang

import kotlinx.coroutines.Job
import kotlinx.coroutines.launch
import kotlinx.coroutines.sync.Mutex
import kotlinx.coroutines.sync.withLock
import kotlinx.serialization.Serializable
import madang.api.Calls
import madang.api.Entry
import madang.api.Page
import madang.api.json

/** Row is a message with all changes up to the entry [asOf]. */
@Serializable
internal data class Row(val entry: Entry, val asOf: Long) {
    val size by lazy { json.encodeToString(entry).length }
}

/** SavedRange has the newest messages of a room, with all entries up to [seen] applied. */
internal class SavedRange(val seen: Long = 0, val rows: List<Row> = emptyList())

/** Timeline has the newest messages of one room, or of one [thread] in it (rules 10 to 14 of docs/build/clients.md). */
internal open class Timeline(
    val room: String,
    saved: SavedRange,
    private val connection: Connection,
    private val thread: Long? = null,
) {
    val rows = saved.rows.associateByTo(sortedMapOf()) { it.entry.seq }
    val acked = ArrayList<Entry>() // own items until their entries come (rule 17)
    var seen = saved.seen
        private set
    var refusal: MadangException? = null
        private set
    var needsPage = seen == 0L
    var isCurrent = false // live entries continue it without a gap
    var updating: Job? = null
    val mentions get() = rows.values.map { it.entry }.filter { connection.me in it.mentions.orEmpty() }
    private val uncounted = LinkedHashSet<Long>() // first messages of threads whose counts only the broker knows
    private var counting: Job? = null
    private val held = ArrayList<Entry>()
    private val loading = Mutex()
    private var maxRows = MAX_ENTRIES
    private var maxCharacters = MAX_CHARACTERS // both limits grow with the pages that the user asks for
    protected var older: Long? = null // the cursor of the next older page
    var hasOlder = true
        protected set
    var onDeletion: (seq: Long) -> Unit = {} // also for messages that are not loaded
    private val characters get() = rows.values.sumOf { it.size }

    fun prune(now: Long, visibleFrom: Long) {
        remove { it.expiresAt <= now || it.seq < visibleFrom }
        trim()
        acked.removeAll { it.seq <= seen }
    }

    protected open fun trim() = keepNewest(maxRows, maxCharacters)

    protected fun keepNewest(count: Int, budget: Int) {
        val kept = newest(count, budget)
        if (kept.size == rows.size) return
        older = kept[0].entry.seq.also { rows.headMap(it).keys.retainAll(setOf(thread)) }
        hasOlder = true
    }

    /** Reports whether a new entry gets a row. */
    protected open fun shows(entry: Entry) = entry.isMessage && (thread == null || entry.thread == thread)

    /** Reports whether the loaded range of a whole room shows that a message no longer exists, as after a restore. */
    fun omits(seq: Long): Boolean {
        val isInRange = seq <= seen && (!hasOlder || seq > (rows.keys.firstOrNull() ?: seen))
        return refusal != null || (isCurrent && isInRange && seq !in rows)
    }

    private fun remove(hasGone: (Entry) -> Boolean) {
        for ((entry) in rows.values.filter { hasGone(it.entry) }) {
            rows.remove(entry.seq)
            entry.thread?.let(uncounted::add)
        }
    }

    /** Returns the timeline of a thread, with the messages that this one has of it. */
    fun ofThread(seq: Long): Timeline {
        val known = rows.values.filter { it.entry.seq == seq || it.entry.thread == seq }
        return Timeline(room, SavedRange(0, known), connection, seq)
    }

    /** Returns the read mark for a seen message. That of the newest one includes later edits that mention the user. */
    fun markOf(message: Message): Long {
        val isNewest = rows.tailMap(message.seq + 1).values.all { it.entry.deleted == true }
        return maxOf(message.seq, mentions.maxOfOrNull { it.revision }?.takeIf { isNewest } ?: 0)
    }

    fun threadMarked(root: Long, read: Long) {
        val answers = rows[root]?.entry?.answers
        val isRead = answers != null && read >= answers.last.seq
        if (isRead) change(root) { it.entry.copy(answers = it.entry.answers?.copy(read = read, unread = null)) }
        if (!isRead || loading.isLocked) uncounted += root // a page that is on its way may lack the mark
    }

    /** Loads the first messages of the threads whose counts are doubtful. */
    fun recount(onChange: () -> Unit) {
        if (!isCurrent || uncounted.isEmpty() || counting?.isActive == true) return
        val link = connection.link ?: return
        counting = link.scope.launch {
            while (uncounted.isNotEmpty()) {
                holding { uncounted.firstOrNull()?.let { loadRoot(link, it) } }
                onChange()
            }
        }
    }

    private suspend fun loadRoot(link: Link, seq: Long) {
        uncounted -= seq
        val isWanted = { seq in rows || seq == thread }
        if (!isWanted()) return
        val answer = runCatching { link.callOrNull(Calls.history(room = room, after = seq - 1, limit = 1)) }
        val page = answer.onFailure { uncounted += seq }.getOrThrow() ?: return
        page.messages.find { it.seq == seq && isWanted() }?.let { rows[seq] = Row(it, page.head) }
    }

    private fun doubtCounts(isDoubtful: (Row) -> Boolean) {
        uncounted += rows.filterValues { it.entry.answers != null && isDoubtful(it) }.keys
    }

    fun arrived(entry: Entry) {
        held += entry
        release()
    }

    private fun release() {
        if (!isCurrent || loading.isLocked) return
        held.forEach(::fold)
        held.clear()
    }

    /** Holds back live entries during a call, since its answer may lack them. */
    protected suspend fun <T> holding(load: suspend () -> T) = try {
        loading.withLock { load() }
    } finally {
        release()
    }

    suspend fun update(link: Link, pageSize: Long) = holding {
        held.clear() // the answer has them
        doubtCounts { it.entry.answers?.unread != null } // another device may have read them
        if (needsPage || !sync(link)) loadPage(link, pageSize)
        isCurrent = true
    }

    /** Returns whether the room has even older messages. */
    open suspend fun loadOlder(link: Link): Boolean = holding {
        val before = older ?: rows.keys.firstOrNull()
        val page = link.call(Calls.history(room = room, thread = thread, before = before, limit = PAGE_SIZE))
        add(page)
        maxRows = maxOf(maxRows, rows.size + MAX_ENTRIES)
        maxCharacters = maxOf(maxCharacters, characters + MAX_CHARACTERS)
        page.more
    }

    private suspend fun sync(link: Link): Boolean {
        val start = seen
        while (seen - start < MAX_ENTRIES && characters < maxCharacters) {
            val part = link.call(Calls.sync(rooms = mapOf(room to seen), limit = MAX_ENTRIES.toLong())).rooms.first()
            if (part.gap != false) break // or an error
            part.messages?.forEach(::fold)
            seen = maxOf(seen, part.to ?: 0)
            if (part.live == true) return true
        }
        return false
    }

    protected open suspend fun firstPage(link: Link, size: Long) =
        link.call(Calls.history(room = room, thread = thread, limit = size))

    protected open suspend fun loadPage(link: Link, size: Long) {
        needsPage = true
        uncounted.clear()
        val page = try {
            firstPage(link, size).also { refusal = null }
        } catch (error: MadangException) {
            if (error.isTemporary) throw error
            Page().also { refusal = error }
        }
        rows.clear()
        add(page)
        seen = page.head
        if (thread != null && thread !in rows) loadRoot(link, thread)
        needsPage = refusal != null
    }

    /** Adds the oldest page so far. */
    protected fun add(page: Page) {
        put(page)
        older = page.next
        hasOlder = page.more
    }

    protected fun put(page: Page) {
        page.messages.filter { it.isWellFormed }.associateTo(rows) { it.seq to Row(it, page.head) }
    }

    private fun fold(entry: Entry) {
        if (entry.seq <= seen || !entry.isWellFormed) return
        seen = entry.seq
        count(entry)
        if (entry.type == "delete") entry.target?.let(onDeletion)
        if (!entry.isMessage) {
            change(entry.target) { if (it.asOf < entry.seq) it.entry.changedBy(entry, connection.me) else it.entry }
        } else if (entry.collapseKey != null) {
            remove { it.collapseKey == entry.collapseKey && it.from.user == entry.from.user && it.seq < entry.seq }
        }
        if (shows(entry) && seen !in rows) rows[seen] = Row(entry, seen)
    }

    /** Applies an entry to the counts of its thread, by the rules of docs/features/threads.md. */
    private fun count(entry: Entry) {
        if (entry.type == "delete") { // it does not name the thread of its target
            val target = entry.target ?: 0
            rows[target]?.entry?.thread?.let(uncounted::add)
            if (target !in rows) doubtCounts { it.entry.seq < target }
        }
        val root = rows[entry.thread ?: 0] ?: return
        if (!entry.isMessage || root.entry.thread != null || root.asOf >= entry.seq) return
        change(entry.thread) { it.entry.answeredBy(entry, connection.me) }
        if (entry.collapseKey != null || entry.silent == true) uncounted += root.entry.seq
    }

    /** Applies an own reaction at its acknowledgement, since a large room sends only totals. */
    fun stored(entry: Entry) {
        if (entry.type == "reaction") change(entry.target) { it.entry.changedBy(entry, connection.me) } else acked += entry
    }

    fun tallied(totals: Map<Long, Map<String, Long>>) {
        for ((seq, counts) in totals) change(seq) { row -> row.entry.copy(reactions = counts.filterValues { it > 0 }) }
        needsPage = true // sync would count these reactions again
    }

    fun annotated(all: Map<Long, Annotations>) {
        for ((seq, annotations) in all) change(seq) { row -> row.entry.annotated(annotations) }
        needsPage = true // sync returns no annotations
    }

    private fun change(seq: Long?, to: (Row) -> Entry) {
        rows[seq ?: 0]?.let { rows[it.entry.seq] = it.copy(entry = to(it)) }
    }

    private fun newest(count: Int, budget: Int) = fitting(rows.values.toList().asReversed(), count, budget).asReversed()

    /** Returns the first rows that fit into a count and a budget of characters. */
    protected fun fitting(candidates: List<Row>, count: Int, budget: Int): List<Row> {
        var left = budget
        return candidates.take(count).takeWhile { row -> (left > 0).also { left -= row.size } }
    }

    fun newestRange() = SavedRange(if (needsPage) 0 else seen, newest(SAVED_MESSAGES, SAVED_CHARACTERS))

    /** Returns the messages as they will be when the broker has stored the outbox. */
    fun messages(unsent: List<Unsent>): List<Message> {
        val me = connection.me
        val cids = HashSet<String>() // after the window of dedupe, one can repeat
        val keyOf = { entry: Entry -> entry.cid?.takeIf { entry.from.user == me && cids.add(it) }?.let { "cid $it" } }
        val shown = rows.values.mapTo(ArrayList()) { Message(keyOf(it.entry) ?: "${it.entry.seq}", it.entry) }
        val own = acked.map { Message("", it) } + unsent.map { it.asMessage() }
        for (item in own) {
            val at = shown.indexOfLast { it.seq == item.entry.target }
            if (at >= 0) shown[at] = item.copy(key = shown[at].key, entry = shown[at].entry.changedBy(item.entry, me))
            val standsAlone = if (item.entry.isMessage) shows(item.entry) else at < 0 && item.delivery == Delivery.REFUSED
            if (standsAlone) keyOf(item.entry)?.let { shown += item.copy(key = it) }
        }
        return shown
    }
}

internal const val PAGE_SIZE = 50L
private const val MAX_ENTRIES = 1000
internal const val MAX_CHARACTERS = 8_000_000
private const val SAVED_MESSAGES = 200
private const val SAVED_CHARACTERS = 500_000
