package madang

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

/** SavedRange has messages and the newest applied seq in one value, so that a crash leaves no hole between them. */
@Serializable
internal class SavedRange(val seen: Long = 0, val rows: List<Row> = emptyList())

/** Timeline has the newest messages of one room (rules 10 to 14 of docs/clients.md). */
internal class Timeline(private val room: String, saved: SavedRange, private val connection: Connection) {
    val rows = saved.rows.associateByTo(sortedMapOf()) { it.entry.seq }
    val acked = ArrayList<Entry>() // own items until their entries come (rule 17)
    var seen = saved.seen
        private set
    var refusal: MadangException? = null
        private set
    var needsPage = seen == 0L
    var isCurrent = false // live entries continue it without a gap
    private val held = ArrayList<Entry>()
    private val loading = Mutex()
    private var maxRows = MAX_ENTRIES
    private var maxCharacters = MAX_CHARACTERS // both limits grow with the pages that the user asks for
    private var older: Long? = null // the cursor of the next older page
    private val characters get() = rows.values.sumOf { it.size }

    fun prune(now: Long, visibleFrom: Long) {
        rows.values.removeAll { it.entry.expiresAt <= now || it.entry.seq < visibleFrom }
        val kept = newest(maxRows, maxCharacters)
        if (kept.size < rows.size) older = kept[0].entry.seq.also { rows.headMap(it).clear() }
        acked.removeAll { it.seq <= seen }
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
    private suspend fun <T> holding(load: suspend () -> T) = try {
        loading.withLock { load() }
    } finally {
        release()
    }

    suspend fun update(link: Link) = holding {
        held.clear() // the answer has them
        if (needsPage || !sync(link)) loadPage(link)
        isCurrent = true
    }

    /** Returns whether the room has even older messages. */
    suspend fun loadOlder(link: Link) = holding {
        val page = link.call(Calls.history(room = room, before = older ?: rows.keys.firstOrNull(), limit = PAGE_SIZE))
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

    private suspend fun loadPage(link: Link) {
        val page = try {
            link.call(Calls.history(room = room, limit = PAGE_SIZE)).also { refusal = null }
        } catch (error: MadangException) {
            if (error.isTemporary) throw error
            Page().also { refusal = error }
        }
        rows.clear()
        add(page)
        seen = page.head
        needsPage = refusal != null
    }

    private fun add(page: Page) {
        page.messages.associateTo(rows) { it.seq to Row(it, page.head) }
        older = page.next
    }

    private fun fold(entry: Entry) {
        if (entry.seq <= seen) return
        seen = entry.seq
        if (!entry.isMessage) {
            change(entry.target) { if (it.asOf < entry.seq) it.entry.changedBy(entry, connection.me) else it.entry }
            return
        }
        if (entry.collapseKey != null) {
            rows.values.removeAll { it.entry.collapseKey == entry.collapseKey && it.entry.from.user == entry.from.user }
        }
        rows[seen] = Row(entry, seen)
    }

    /** Applies an own reaction at its acknowledgement, since a large room sends only totals. */
    fun stored(entry: Entry) {
        if (entry.type == "reaction") change(entry.target) { it.entry.changedBy(entry, connection.me) } else acked += entry
    }

    fun tallied(totals: Map<Long, Map<String, Long>>) {
        for ((seq, counts) in totals) change(seq) { row -> row.entry.copy(reactions = counts.filterValues { it > 0 }) }
        needsPage = true // sync would count these reactions again
    }

    private fun change(seq: Long?, to: (Row) -> Entry) {
        rows[seq ?: 0]?.let { rows[it.entry.seq] = it.copy(entry = to(it)) }
    }

    private fun newest(count: Int, budget: Int): List<Row> {
        var left = budget
        return rows.values.toList().takeLast(count).takeLastWhile { row -> (left > 0).also { left -= row.size } }
    }

    fun newestRange() = SavedRange(if (needsPage) 0 else seen, newest(SAVED_MESSAGES, SAVED_CHARACTERS))

    /** Returns the messages as they will be when the broker has stored the outbox. */
    fun messages(unsent: List<Unsent>): List<Message> {
        val me = connection.me
        val cids = HashSet<String>() // after the window of dedupe, one can repeat
        val keyOf = { entry: Entry -> entry.cid?.takeIf { entry.from.user == me && cids.add(it) }?.let { "cid $it" } }
        val shown = rows.values.mapTo(ArrayList()) { Message(keyOf(it.entry) ?: "${it.entry.seq}", it.entry) }
        val own = acked.map { Message("", it) } +
            unsent.map { Message("", it.entry, if (it.isRefused) Delivery.REFUSED else Delivery.WAITING, it.problem) }
        for (item in own) {
            val at = shown.indexOfLast { it.seq == item.entry.target }
            if (at >= 0) shown[at] = item.copy(key = shown[at].key, entry = shown[at].entry.changedBy(item.entry, me))
            val standsAlone = item.entry.isMessage || (at < 0 && item.delivery == Delivery.REFUSED)
            if (standsAlone) keyOf(item.entry)?.let { shown += item.copy(key = it) }
        }
        return shown
    }
}

private const val PAGE_SIZE = 50L
private const val MAX_ENTRIES = 1000
private const val MAX_CHARACTERS = 8_000_000
private const val SAVED_MESSAGES = 200
private const val SAVED_CHARACTERS = 500_000
