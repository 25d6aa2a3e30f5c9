package madang

import madang.api.Entry
import madang.api.LastMessage
import madang.api.ListedRoom
import madang.api.ReadMark
import madang.api.decode
import madang.api.isTrue
import madang.api.jsonOf
import madang.api.number
import madang.api.string

/** RoomList has the user's rooms with their marks (rules 9 and 21 of docs/build/clients.md). */
internal class RoomList(private val connection: Connection, private val saved: Section) {
    val rows = LinkedHashMap<String, ListedRoom>()

    /** The sync token of me/changes. With a token, each row is as the broker has sent it. */
    var token: String? = null
        private set
    private val savedRows = SavedList(saved, "list")
    private var savedMarks = saved.load<Map<String, Long>>("read").orEmpty()
    private val read = HashMap(savedMarks) // the marks of this device
    private val delivered = HashMap<String, Long>()
    private var isSwept = false

    init {
        val stored = saved.load<List<ListedRoom>>("rooms") // of 0.4.0
            ?: savedRows.load<ListedRoom>()?.also { token = savedRows.index.token }
        stored?.associateByTo(rows) { it.room }
    }

    fun saveRows(now: Long) {
        savedRows.save(SavedList.Index(token = token), rows.values.map { it.withoutExpired(now) })
        if (isSwept) return
        val keys = saved.keys()
        savedRows.sweep(keys)
        keys.filter { it in KEYS_OF_0_4 }.forEach(saved::delete)
        isSwept = true
    }

    /** Saves the marks that the broker may lack. */
    fun saveMarks() {
        val unsent = read.filter { it.value > (rows[it.key]?.read ?: 0) }
        if (unsent != savedMarks) saved.save("read", unsent)
        savedMarks = unsent
    }

    /** Returns the rooms with the newest messages first, as they will be when the broker has all marks. */
    fun shown(now: Long) = rows.values.sortedByDescending { it.last?.ts }.map { row ->
        val entriesAfterMark = read[row.room]?.let { maxOf((row.last?.seq ?: 0) - it, 0) } ?: Long.MAX_VALUE
        val unread = if (entriesAfterMark == 0L) 0 else row.unread?.coerceAtMost(entriesAfterMark)
        row.withoutExpired(now).copy(unread = unread)
    }

    /** Returns the newest mark of any device, or null for a room without a row. */
    fun readMark(room: String) = rows[room]?.let { maxOf(it.read ?: 0, read[room] ?: 0) }

    fun markRead(room: String, seq: Long) {
        if (seq <= (read[room] ?: 0)) return
        read[room] = seq
        rows[room]?.let(::sendRead)
    }

    fun wentOnline(update: ListUpdate) {
        put(update)
        if (!update.isWhole && update.total != rows.size.toLong()) {
            token = null // the next connection gets the whole list
            throw offline("the saved list of rooms is incomplete")
        }
        read.keys.retainAll(rows.keys)
        for (row in rows.values) {
            sendRead(row)
            if (row.room in update.rows) sendDelivered(row)
        }
    }

    /** Applies a later update of the connection, and returns the rooms that have changed or gone. */
    fun listed(update: ListUpdate): Set<String> {
        val added = update.rows.keys - rows.keys
        val gone = put(update)
        added.mapNotNull { rows[it] }.forEach(::sendRead)
        update.rows.values.filterNotNull().forEach(::sendDelivered)
        return update.rows.keys + gone
    }

    /** Returns the rooms that have gone. */
    private fun put(update: ListUpdate): Set<String> {
        val gone = (if (update.isWhole) rows else update.rows).keys.filter { update.rows[it] == null }.toSet()
        listOf(rows, read, delivered).forEach { it.keys.removeAll(gone) }
        if (update.isWhole) rows.clear()
        update.rows.values.filterNotNull().associateByTo(rows) { it.room }
        token = update.token
        return gone
    }

    private fun sendRead(row: ListedRoom) {
        read[row.room]?.takeIf { it > (row.read ?: 0) }?.let { publish(row, "seq", it) }
    }

    private fun sendDelivered(row: ListedRoom) {
        val seq = row.last?.seq ?: return
        if ((row.unread ?: 0) == 0L || row.members > SMALL_ROOM || seq <= (delivered[row.room] ?: 0)) return
        delivered[row.room] = seq
        publish(row, "delivered", seq)
    }

    private fun publish(row: ListedRoom, mark: String, seq: Long) =
        connection.link?.notify("rooms/${row.room}/read", jsonOf(mark to seq).toString())

    /** Applies the topics that stand in for me/changes. */
    fun received(packet: Packet) {
        if (token != null) return
        val room = packet.room ?: return
        val event = packet.event
        if (packet.kind == "me/rooms") {
            if (event.isTrue("removed")) return listOf(rows, read, delivered).forEach { it.remove(room) }
            rows[room] = rowOf(event) ?: return
        }
        val row = rows[room] ?: return
        rows[room] = when (packet.kind) {
            "me/rooms" -> row.also(::sendDelivered)
            "me/read" -> marked(row, event.decode())
            "rooms/head" -> headed(row, event.decode(), event.number("n") ?: 0, event.number("silent") ?: 0).also(::sendDelivered)
            "rooms/msg" -> arrived(row, packet.entry)
            else -> row
        }
    }

    private fun marked(row: ListedRoom, mark: ReadMark) =
        if (mark.seq < (row.read ?: 0)) row else row.copy(read = mark.seq, unread = mark.unread)

    private fun arrived(row: ListedRoom, entry: Entry): ListedRoom = with(entry) {
        if (!isMessage) return row
        if (silent == true) return row.copy(n = maxOf(n, row.n))
        val head = LastMessage(seq = seq, ts = ts, type = type, from = from, text = data.string("text"))
        headed(row, head.copy(file = files?.firstOrNull()?.type, expiresAt = ttl?.let { expiresAt }), n, 0)
    }

    /** Estimates the unread messages. In a small room, the answer to the mark corrects them. */
    private fun headed(row: ListedRoom, head: LastMessage, n: Long, silent: Long): ListedRoom {
        if (head.seq < row.head) return row
        val added = maxOf(0, n - silent - row.n)
        val isUnread = head.from != null && head.from.user != connection.me && head.seq > (row.read ?: 0)
        val place = row.last.takeIf { added == 0L } ?: head // the head of an edit has the seq and the time of that entry
        return row.copy(
            head = head.seq,
            n = maxOf(n, row.n),
            unread = (row.unread ?: 0) + if (isUnread) added else 0,
            hidden = row.hidden.takeUnless { added > 0 && (row.kind == "direct" || row.peer != null) },
            last = head.copy(seq = place.seq, ts = place.ts).takeIf { it.from != null },
        )
    }
}

private fun ListedRoom.withoutExpired(now: Long) = copy(last = last?.takeIf { (it.expiresAt ?: Long.MAX_VALUE) > now })

private val KEYS_OF_0_4 = listOf("rooms", "expiries")
internal const val SMALL_ROOM = 100L // members; only such a room has receipts
