package madang

import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Job
import kotlinx.coroutines.SupervisorJob
import kotlinx.coroutines.cancel
import kotlinx.coroutines.delay
import kotlinx.coroutines.job
import kotlinx.coroutines.launch
import madang.api.ListedRoom
import madang.api.isTrue
import madang.api.number

/** Account has the rooms, the outbox and the saved messages of one user (rules 23 and 24 of docs/build/clients.md). */
internal class Account(
    val connection: Connection,
    private val saved: Section,
    private val savesMessages: Boolean,
    private val overview: Overview,
) : Connection.Listener {
    private val scope = connection.scope.coroutineContext.let { CoroutineScope(it + SupervisorJob(it.job)) }
    private val ranges = SavedMessages(saved.section("room"))
    private val receipts = SavedReceipts(saved.section("receipts"))
    private val previews = Previews(saved)
    private val timelines = HashMap<String, Timeline>() // of open rooms, and of others until they are saved
    private val opened = LinkedHashMap<String, OpenRoom>()
    private val unsaved = HashSet<String>()
    private val unshown = HashSet<String>()
    private var saving: Job? = null
    private var showing: Job? = null
    private var expiring: Job? = null
    private val clock = connection.platform.nodeClock.apply { load(saved) }
    private val now get() = clock.now()
    val isActive get() = scope.coroutineContext.job.isActive
    override val owner = Owner(connection, saved) { isActive }
    val list = RoomList(connection, saved)
    val threadMarks = ThreadMarks(connection, saved, list)
    val outbox = Outbox(scope, connection, owner, saved) { room, stored ->
        if (stored != null) opened[room]?.timelines?.forEach { it.stored(stored) }
        changed(room)
    }
    override val hasUnsent get() = outbox.size > 0
    override val syncToken get() = list.token
    override val filters get() = opened.values.map { it.filter }

    init {
        show()
        saveSoon() // without the messages that have expired
    }

    fun end() {
        scope.cancel()
        connection.endedAccounts++
        opened.values.forEach { it.end() }
        overview.show(emptyList(), emptyList(), connection.me)
    }

    private fun timelineOf(room: String) = timelines.getOrPut(room) {
        Timeline(room, ranges.load(room), connection).apply {
            onDeletion = { seq -> previews.remove { it.room == room && it.seq == seq } }
        }
    }

    private fun readersOf(room: String) = Readers(room, if (savesMessages) receipts.load(room) else RoomMarks(), connection) {
        receipts.put(room, it)
        saveSoon()
    }

    fun open(id: String): OpenRoom {
        connection.hurry()
        val room = opened.getOrPut(id) { OpenRoom(id, timelineOf(id), readersOf(id), connection) }
        if (room.screens++ == 0) update(id, needsPage = true)
        unshown += id
        show()
        return room
    }

    fun openThread(id: String, seq: Long): MessageThread {
        val room = open(id)
        val thread = MessageThread(seq, room.timeline.ofThread(seq), Room(room, this))
        room.threads += thread
        update(thread.timeline, needsPage = true)
        unshown += id
        show()
        return thread
    }

    fun openFeed(id: String, start: FeedStart): Feed {
        val room = open(id)
        val window = Window(id, start, connection, list)
        room.windows += window
        reload(window)
        return Feed(window, Room(room, this))
    }

    fun reload(window: Window) {
        update(window, needsPage = true)
        show()
    }

    fun loadDetails(room: OpenRoom) {
        if (room.id !in list.rows) room.details.loadMute { showSoon(room.id) }
    }

    /** Returns a preview from the cache or the node. It caches only that of a loaded message, whose deletion it can follow. */
    suspend fun preview(room: OpenRoom, fileId: String): ByteArray? {
        previews.get(room.id, fileId, now)?.let { return it.also { saveSoon() } }
        val file = room.messageWith(fileId)?.files?.find { it.id == fileId }
        if (file?.hasPreview == false) return null
        val bytes = connection.online().download(room.id, fileId, isThumb = file == null || file.thumb == true) ?: return null
        if (!isActive) throw loggedOut()
        val message = room.messageWith(fileId)
        if (message != null && savesMessages && room.id in list.rows) previews.put(message, room.id, fileId, bytes)
        saveSoon()
        return bytes
    }

    fun close(room: OpenRoom) {
        if (--room.screens > 0 || !isActive) return
        opened.remove(room.id)
        connection.link?.unsubscribe(room.filter)
        changed(room.id)
    }

    private fun update(room: String, needsPage: Boolean = false) {
        opened[room]?.timelines?.forEach { update(it, needsPage) }
    }

    private fun update(timeline: Timeline, needsPage: Boolean, pageSize: Long = PAGE_SIZE) {
        val room = timeline.room
        timeline.isCurrent = false
        if (needsPage) timeline.needsPage = true
        timeline.updating?.cancel()
        showSoon(room)
        val link = connection.link ?: return
        timeline.updating = link.scope.launch {
            link.subscribe(listOfNotNull(opened[room]?.filter))
            timeline.update(link, pageSize)
            opened[room]?.takeIf { it.timeline == timeline }?.let {
                it.readers.load(list.rows[room]?.members ?: 0)
                loadDetails(it)
            }
            changed(room)
        }
    }

    override fun sendOutbox() = outbox.startAll()

    override fun answered(packet: Packet) = outbox.received(packet)

    override fun wentOnline(link: Link, update: ListUpdate) {
        link.closed.invokeOnCompletion {
            opened.values.forEach { it.disconnected() }
            opened.keys.forEach(::showSoon)
        }
        val before = list.rows.toMap()
        list.wentOnline(update)
        threadMarks.send()
        opened.keys.forEach { update(it) }
        val newestFirst = list.rows.values.sortedByDescending { it.last?.ts }
        val kept = if (savesMessages) newestFirst.take(SAVED_ROOMS) else emptyList()
        ranges.retain(kept.map { it.room }.toSet())
        for (row in kept.take(PREFETCHED_ROOMS).filter { it.room !in opened }) {
            prefetch(row, if (update.isWhole) PAGE_SIZE else row.n - (before[row.room]?.n ?: 0))
        }
        show()
        saveSoon()
    }

    /** Continues the saved messages. A room without any gets only so many new ones, so that a return stays cheap. */
    private fun prefetch(row: ListedRoom, count: Long) {
        val timeline = timelineOf(row.room).takeIf { it.seen < row.head } ?: return
        update(timeline, needsPage = false, (timeline.rows.size + count).coerceIn(LEAST_PREFETCHED, PAGE_SIZE))
    }

    override fun listed(update: ListUpdate) {
        for (id in list.listed(update)) {
            val hasOtherRights = id !in list.rows || opened[id]?.timeline?.refusal != null
            if (hasOtherRights) update(id, needsPage = true)
            changed(id)
        }
        threadMarks.send()
    }

    override fun received(packet: Packet) {
        list.received(packet)
        threadMarks.send()
        val id = packet.room ?: return
        if (packet.kind == "rooms/msg") clock.set(packet.entry.ts)
        opened[id]?.let { room ->
            room.received(packet) { showSoon(id) }
            if (packet.kind == "rooms/meta") reloadIfRewritten(room, packet.event.number("rewrites") ?: 0)
            val hasOtherRights = packet.kind == "me/rooms" && (packet.event.isTrue("removed") || room.timeline.refusal != null)
            if (hasOtherRights || (packet.kind == "me/sync" && packet.event.isTrue("gap"))) update(id, needsPage = true)
        }
        when (packet.kind) {
            "rooms/stream", "rooms/meta" -> showSoon(id)
            "rooms/msg", "rooms/head", "rooms/tally", "me/rooms", "me/read", "me/threads" -> changed(id)
        }
    }

    /** The deletion of a user changes messages without an entry. It takes several steps, and a crowd spreads by 1 ms per viewer. */
    private fun reloadIfRewritten(room: OpenRoom, rewrites: Long) {
        val before = room.rewrites ?: rewrites
        room.rewrites = rewrites
        if (before == rewrites || room.reloading?.isActive == true) return
        room.reloading = scope.launch {
            delay(RELOAD_DELAY + connection.platform.randomUpTo(room.presence.viewers.value.coerceIn(0, RELOAD_JITTER)))
            previews.remove { it.room == room.id }
            update(room.id, needsPage = true)
        }
    }

    fun changed(room: String) {
        showSoon(room)
        unsaved += room
        saveSoon()
    }

    /** Shows all packets of a burst at once. */
    private fun showSoon(room: String) {
        unshown += room
        if (showing?.isActive != true) showing = scope.launch { show() }
    }

    fun show() {
        val shownAt = now
        for (room in unshown.mapNotNull { opened[it] }) {
            room.timelines.forEach { prune(it).recount { changed(room.id) } }
            room.details.show(list.rows[room.id], shownAt)
            room.show(outbox.of(room.id))
        }
        unshown.clear()
        val rooms = list.shown(now).map(threadMarks::withoutReadMentions)
        overview.show(rooms, outbox.all, connection.me)
        expiring?.cancel()
        val ofMessages = opened.values.flatMap { it.timelines }.flatMap { it.rows.values }.map { it.entry.expiresAt }
        val ofMutes = opened.values.mapNotNull { it.details.shown.value.mutedUntil }
        val ofOthers = (previews.items.map { it.expiresAt } + rooms.mapNotNull { it.notifyUntil }).filter { it > shownAt }
        val deadlines = ofMessages + ofMutes + ofOthers + rooms.mapNotNull { it.last?.expiresAt }
        val next = deadlines.minOrNull()?.takeIf { it < Long.MAX_VALUE } ?: return
        expiring = scope.launch {
            delay(next - now)
            opened.keys.forEach(::changed)
            saveSoon()
            show()
        }
    }

    private fun prune(timeline: Timeline) = timeline.apply { prune(now, list.rows[room]?.visibleFrom ?: 0) }

    private fun saveSoon() {
        if (saving?.isActive == true) return
        saving = scope.launch {
            delay(SAVE_DELAY)
            save()
        }
    }

    fun save() {
        clock.save(saved)
        list.saveMarks()
        threadMarks.save()
        if (savesMessages) {
            ranges.retain(list.rows.keys)
            list.saveRows(now)
            unsaved += ranges.expiredRooms(now).onEach(::timelineOf)
            for (room in unsaved.filter { it in list.rows }) {
                timelines[room]?.let { ranges.save(room, prune(it).newestRange()) }
            }
        }
        receipts.save(if (savesMessages) ranges.rooms else emptySet())
        previews.remove { !savesMessages || hasGone(it) }
        previews.save()
        unsaved.clear()
        timelines.values.retainAll { it.room in opened || it.updating?.isActive == true }
    }

    private fun hasGone(preview: Previews.Item): Boolean {
        val row = list.rows[preview.room] ?: return true
        val loaded = opened[preview.room]?.timelines ?: listOfNotNull(timelines[preview.room])
        if (preview.expiresAt <= now || preview.seq < (row.visibleFrom ?: 0)) return true
        return timelines[preview.room]?.omits(preview.seq) == true || loaded.any { it.rows[preview.seq]?.entry?.deleted == true }
    }
}

private const val SAVED_ROOMS = 200
private const val PREFETCHED_ROOMS = 20
private const val LEAST_PREFETCHED = 5L // messages
private const val SAVE_DELAY = 1000L
private const val RELOAD_DELAY = 300L
private const val RELOAD_JITTER = 10_000L // max ms
