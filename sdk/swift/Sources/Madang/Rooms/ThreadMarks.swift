/// Keeps the user's read marks in threads until the broker has them.
@MainActor
final class ThreadMarks {
    /// The broker counts no older mentions.
    private static let countedMentions = 100

    /// A key without a thread stands for each thread of the room that mentions the user.
    private struct Key: Codable, Hashable {
        let room: String
        var thread: Int?
    }

    private let connection: Connection
    private let list: RoomList
    private let saved: Saved<[Key: Int]>
    private var unsent: [Key: Int]
    private var highest: [Key: Int]
    private weak var sendingOn: Link?

    init(storage: Storage, list: RoomList, connection: Connection) async throws {
        (self.connection, self.list) = (connection, list)
        saved = try await Saved("threads", in: storage, default: [:])
        (unsent, highest) = (saved.value, saved.value)
    }

    func save() async throws { try await saved.save(unsent) }

    /// Returns whether the mark has moved.
    @discardableResult
    func mark(thread: Int?, in room: String, upTo seq: Int) -> Bool {
        let key = Key(room: room, thread: thread)
        guard !connection.isGuest, seq > highest[key] ?? 0 else { return false }
        (highest[key], unsent[key]) = (seq, seq)
        send()
        return true
    }

    /// Ends the mentions in threads, which the mark of the room leaves.
    func markMentions(in room: String, upTo seq: Int, loaded: [API.Entry]) {
        markThreads(of: loaded.filter { $0.revision > list.rows[room]?.read ?? 0 }, upTo: seq)
        mark(thread: nil, in: room, upTo: seq)
    }

    /// Returns a row as it will be when the broker has the marks.
    func withoutReadMentions(_ listed: API.ListedRoom) -> API.ListedRoom {
        var row = listed
        if row.mentions != nil && highest[Key(room: row.room)] ?? 0 >= row.head { row.mentions = nil }
        return row
    }

    func send() {
        guard let link = connection.link, sendingOn !== link, unsent.contains(where: { isDue($0, $1) }) else { return }
        sendingOn = link
        link.run { [self] in
            while let (key, seq) = unsent.first(where: { isDue($0, $1) }) {
                try await send(key, seq, on: link)
                if unsent[key] == seq { unsent[key] = nil }
            }
            sendingOn = nil
        }
    }

    private func markThreads(of mentions: [API.Entry], upTo seq: Int) {
        for entry in mentions where entry.thread != nil && entry.seq <= seq {
            mark(thread: entry.thread, in: entry.room, upTo: min(entry.revision, seq))
        }
    }

    /// The search for mentions waits for the mark of the room, since that mark ends most of them.
    private func isDue(_ key: Key, _ seq: Int) -> Bool {
        guard key.thread == nil, let row = list.rows[key.room] else { return true }
        return seq <= row.read ?? 0
    }

    private func send(_ key: Key, _ seq: Int, on link: Link) async throws {
        if let thread = key.thread {
            _ = try await connection.callWithRetries(.threadsRead(room: key.room, seq: seq, thread: thread), on: link)
        } else if list.rows[key.room]?.mentions ?? 0 > 0 {
            let call = Call.history(
                room: key.room, before: seq + 1, limit: Self.countedMentions, mention: connection.user)
            markThreads(of: try await connection.callWithRetries(call, on: link).success?.messages ?? [], upTo: seq)
        }
    }
}
