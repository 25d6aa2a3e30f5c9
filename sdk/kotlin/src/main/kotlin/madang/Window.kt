package madang

import kotlinx.coroutines.flow.MutableStateFlow
import madang.api.Calls
import madang.api.Entry
import madang.api.ListedRoom
import madang.api.Page
import madang.api.isTrue

/** Window is the timeline of a [Feed]. It can begin and end anywhere in the history. */
internal class Window(
    room: String,
    private var start: FeedStart,
    private val connection: Connection,
    private val list: RoomList,
) : Timeline(room, SavedRange(), connection) {
    class Shown {
        val messages = MutableStateFlow(emptyList<Message>())
        val hasOlder = MutableStateFlow(false)
        val hasNewer = MutableStateFlow(false)
        val isCurrent = MutableStateFlow(false)
        val firstUnread = MutableStateFlow<Long?>(null)

        fun clear() {
            messages.value = emptyList()
            listOf(hasOlder, hasNewer, isCurrent).forEach { it.value = false }
            firstUnread.value = null
        }
    }

    val shown = Shown()
    var hasPage = false
        private set
    private var newer: Long? = null // the cursor of the next newer page; null at the present
    private var read = list.readMark(room) // at the opening; null for a user who is no member
    private var firstUnread: Long? = null
    private var isOpening = true
    private val listed: ListedRoom? get() = list.rows[room]

    override fun shows(entry: Entry) = newer == null && entry.isInTimeline

    /** Shows the room's messages until the first page arrives, unless that page is about to show another place. */
    fun borrow(source: Timeline) {
        if (hasPage || (rows.isEmpty() && connection.link != null && start != FeedStart.Newest)) return
        rows.clear()
        rows.putAll(source.rows.filterValues { it.entry.isInTimeline })
        hasOlder = source.hasOlder && rows.isNotEmpty()
        newer = null
        if (isOpening) firstUnread = findUnread()
    }

    fun show(messages: List<Message>) {
        shown.firstUnread.value = firstUnread
        shown.hasOlder.value = hasOlder && (hasPage || rows.isNotEmpty())
        shown.hasNewer.value = newer != null
        shown.messages.value = messages
        shown.isCurrent.value = isCurrent
    }

    /** Prepares a load of the newest page, and returns false if the window is there already. */
    fun leaveForNewest(): Boolean {
        if (hasPage && newer == null) return false
        start = FeedStart.Newest
        hasPage = false
        return true
    }

    override suspend fun firstPage(link: Link, size: Long): Page {
        if (isOpening) read = listed?.let { maxOf(read ?: 0, it.read ?: 0) } // Another device may have read more meanwhile.
        val after = if (hasPage) newer?.let { (older ?: 1) - 1 } else target()?.let { maxOf(it - 1 - CONTEXT, 0) }
        val limit = if (hasPage && after != null) maxOf(rows.size.toLong(), size) else size
        val page = link.call(Calls.history(room = room, after = after, limit = limit, view = VIEW))
        newer = page.next.takeIf { after != null }
        if (after == null) return page
        val hasEarlier = after >= maxOf(page.first, listed?.visibleFrom ?: 0, 1)
        return page.copy(more = hasEarlier, next = (after + 1).takeIf { hasEarlier })
    }

    /** Returns the seq that the first page must reach, or null for the newest page. */
    private fun target() = when (val place = start) {
        FeedStart.Newest -> null
        FeedStart.FirstUnread -> read?.takeIf { it < (listed?.last?.seq ?: 0) }?.plus(1)
        is FeedStart.Message -> place.seq
    }

    override suspend fun loadPage(link: Link, size: Long) {
        super.loadPage(link, size)
        hasPage = true
        if (refusal != null) newer = null
        if (newer == null && rows.isEmpty()) addOlder(link)
        if (!isOpening) return
        isOpening = false
        try {
            // Large messages or many reactions can fill a page before the target.
            while (newer != null && rows.size < WINDOW_SIZE - size && !hasReachedTarget()) addNewer(link)
        } finally {
            firstUnread = findUnread()
        }
    }

    private fun hasReachedTarget() =
        if (start == FeedStart.FirstUnread) findUnread() != null else (newer ?: Long.MAX_VALUE) >= (target() ?: 0)

    private fun findUnread(): Long? {
        val mark = read ?: return null
        val beginsAfterMark = hasOlder && ((older.takeIf { hasPage } ?: rows.keys.firstOrNull() ?: 0) > mark + 1)
        if (beginsAfterMark) return null
        return rows.tailMap(mark + 1).values.map { it.entry }.find {
            it.isMessage && it.from.user != connection.me && it.silent != true && it.deleted != true
        }?.seq
    }

    private suspend fun addOlder(link: Link) {
        while (hasOlder) {
            val page = link.call(Calls.history(room = room, before = older, limit = PAGE_SIZE, view = VIEW))
            add(page)
            if (page.messages.isNotEmpty()) break // A long run of replies leaves a page empty.
        }
    }

    override suspend fun loadOlder(link: Link) = holding {
        addOlder(link)
        val kept = fitting(rows.values.toList(), WINDOW_SIZE, MAX_CHARACTERS)
        if (kept.size < rows.size) newer = kept.last().entry.seq.also { rows.tailMap(it + 1).clear() }
        hasOlder
    }

    suspend fun loadNewer(link: Link) = holding {
        if (newer != null) addNewer(link)
        newer != null
    }

    private suspend fun addNewer(link: Link) {
        do {
            val page = link.call(Calls.history(room = room, after = newer, limit = PAGE_SIZE, view = VIEW))
            put(page)
            newer = page.next
        } while (page.messages.isEmpty() && newer != null)
    }

    override fun trim() = keepNewest(WINDOW_SIZE, MAX_CHARACTERS)
}

private val Entry.isInTimeline get() = type == "system" || (isMessage && (thread == null || meta?.isTrue("in_room") == true))

private const val VIEW = "timeline"
private const val WINDOW_SIZE = 500 // messages and events
private const val CONTEXT = PAGE_SIZE / 2 // entries before the target
