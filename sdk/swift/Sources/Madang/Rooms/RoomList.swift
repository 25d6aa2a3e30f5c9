/// The user's rooms with their read marks (rules 9 and 21 of docs/build/clients.md).
@MainActor
final class RoomList {
    private static let savedParts = 97

    private(set) var rows: [String: API.ListedRoom] = [:] { didSet { sorted = nil } }
    /// Has the sync token of `me/changes`. With a token, each row is as the broker has sent it.
    private(set) var token: String?

    private let connection: Connection
    private let savedRows: SavedList<String, API.ListedRoom>
    private let savedMarks: Saved<[String: Int]>
    private var read: [String: Int]
    private var delivered: [String: Int] = [:]
    private var sorted: [API.ListedRoom]?

    init(storage: Storage, keys: [String], connection: Connection) async throws {
        self.connection = connection
        savedRows = try await SavedList("list", in: storage, keys: keys)
        savedMarks = try await Saved("marks", in: storage, default: [:])
        read = savedMarks.value
        guard let saved = try await savedRows.load() else { return }
        rows = Dictionary(saved.map { ($0.room, $0) }) { $1 }
        token = savedRows.header == "" ? nil : savedRows.header
    }

    var newestFirst: [API.ListedRoom] {
        let result = sorted ?? rows.values.sorted { ($1.last?.ts ?? 0, $0.room) < ($0.last?.ts ?? 0, $1.room) }
        sorted = result
        return result
    }

    /// Has the rooms as they will be when the broker has all marks.
    var shown: [API.ListedRoom] {
        newestFirst.map {
            var row = $0
            if let mark = read[row.room], let unread = row.unread {
                let entriesAfterMark = max((row.last?.seq ?? 0) - mark, 0)
                row.unread = min(unread, entriesAfterMark)
            }
            return row
        }
    }

    /// Returns the seqs after the user's read mark, or `nil` if the room has no unread message.
    func unreadRange(in room: String) -> ClosedRange<Int>? {
        guard let row = shown.first(where: { $0.room == room }), row.unread ?? 0 > 0 else { return nil }
        let first = max(row.read ?? 0, read[room] ?? 0) + 1
        return first...max(first, row.head, row.last?.seq ?? 0)
    }

    func removePreviews(expiredAt now: Int) {
        for (room, row) in rows where row.last?.expiresAt ?? .max <= now { rows[room]?.last = nil }
    }

    func save(withRows: Bool) async throws {
        try await savedMarks.save(read.filter { $1 > rows[$0]?.read ?? 0 })
        // Swift's own hashes change at each launch.
        let parts = Dictionary(grouping: withRows ? newestFirst : []) { row in
            row.room.utf8.reduce(0) { ($0 * 31 + Int($1)) % Self.savedParts }
        }
        try await savedRows.save(parts, header: withRows ? token ?? "" : "")
    }

    func markRead(_ room: String, upTo seq: Int) {
        guard seq > read[room] ?? 0 else { return }
        read[room] = seq
        sendReadMark(in: room)
    }

    /// Returns the rooms that have changed or gone.
    func apply(_ update: ListUpdate) throws -> Set<String> {
        let gone = (update.isWhole ? Set(rows.keys) : update.removed).subtracting(update.rows.keys)
        let added = update.rows.keys.filter { rows[$0] == nil }
        for room in gone { remove(room) }
        rows.merge(update.rows) { $1 }
        if !update.isWhole, let total = update.total, total != rows.count {
            token = nil  // The next connection gets the whole list.
            throw ChatError.offline("the saved list of rooms is incomplete")
        }
        token = update.token
        for room in added { sendReadMark(in: room) }
        for room in update.rows.keys { sendDeliveredMark(in: room) }
        return gone.union(update.rows.keys)
    }

    /// Sends the marks that were set without a connection, or were lost with one.
    func sendReadMarks(in rooms: some Sequence<String>) {
        read = read.filter { rows[$0.key] != nil }
        for room in rooms { sendReadMark(in: room) }
    }

    /// Applies the topics that stand in for `me/changes`.
    func receive(_ event: Event, in room: String) {
        guard token == nil else { return }
        switch event.kind {
        case "me/rooms" where event.json["removed"] == true: remove(room)
        case "me/rooms":
            rows[room] = event.decoded(as: API.ListedRoom.self) ?? rows[room]
            sendDeliveredMark(in: room)
        case "me/read":
            guard let mark: API.ReadMark = event.decoded(), mark.seq >= rows[room]?.read ?? 0 else { return }
            rows[room]?.read = mark.seq
            rows[room]?.unread = mark.unread
        case "rooms/head":
            guard let head: API.LastMessage = event.decoded() else { return }
            advance(room, to: head, count: event.json["n"].int ?? 0, silent: event.json["silent"].int ?? 0)
            sendDeliveredMark(in: room)
        case "rooms/msg":
            guard let entry = event.entry, entry.isMessage, let row = rows[room] else { return }
            let head = API.LastMessage(
                seq: entry.seq, ts: entry.ts, type: entry.type, expiresAt: entry.expiresAt,
                file: entry.files?.first?.type, from: entry.from, text: entry.data["text"].string)
            if entry.silent == true {
                rows[room]?.n = max(row.n, entry.n)
            } else {
                advance(room, to: head, count: entry.n)
            }
        default: break
        }
    }

    /// Estimates the unread messages. In a small room, the response to the mark corrects them.
    private func advance(_ room: String, to head: API.LastMessage, count: Int, silent: Int = 0) {
        guard var row = rows[room], head.seq >= row.head else { return }
        let added = max(0, count - silent - row.n)
        if let writer = head.from?.user, writer != connection.user, head.seq > row.read ?? 0 {
            row.unread = (row.unread ?? 0) + added
        }
        if added > 0 && (row.kind == "direct" || row.peer != nil) { row.hidden = nil }
        var last = head
        // The head of an edit has the seq and the time of that entry.
        if added == 0, let old = row.last { (last.seq, last.ts) = (old.seq, old.ts) }
        (row.head, row.n, row.last) = (head.seq, max(count, row.n), head.from == nil ? nil : last)
        rows[room] = row
    }

    private func remove(_ room: String) { (rows[room], read[room], delivered[room]) = (nil, nil, nil) }

    private func sendReadMark(in room: String) {
        guard let seq = read[room], let row = rows[room], seq > row.read ?? 0 else { return }
        connection.link?.notify("rooms/\(room)/read", #"{"seq":\#(seq)}"#)
    }

    private func sendDeliveredMark(in room: String) {
        guard let link = connection.link, let row = rows[room], row.unread ?? 0 > 0,
            row.members <= Receipts.mostMembers,
            let seq = row.last?.seq, seq > delivered[room] ?? 0
        else { return }
        delivered[room] = seq
        link.notify("rooms/\(room)/read", #"{"delivered":\#(seq)}"#)
    }
}
