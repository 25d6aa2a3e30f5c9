/// Has the newest messages of each saved room, with their receipts (rule 23 of docs/build/clients.md).
@MainActor
final class SavedMessages {
    private static let messagesPerPart = 8

    private struct Header: Codable, Equatable {
        let room: String
        /// The rows include all entries up to this seq. With 0, a new page must replace them.
        let seen: Int
        let firstExpiry: Int?
    }

    private typealias List = SavedList<Header, Row>

    private let storage: Storage
    private var lists: [String: List] = [:]
    /// The stored receipts of the loaded rooms.
    private var receipts: [String: Receipts.Record] = [:]

    init(storage: Storage, keys: [String]) async throws {
        self.storage = storage
        let groups = Dictionary(grouping: keys.filter { $0.hasPrefix("room-") }) { $0.prefix { $0 != "." } }
        for (name, keys) in groups {
            let list = try await List(String(name), in: storage, keys: keys)
            if let room = list.header?.room { lists[room] = list } else { try await delete(list) }
        }
    }

    var firstExpiry: Int? { lists.values.compactMap { $0.header?.firstExpiry }.min() }

    func seen(in room: String) -> Int { lists[room]?.header?.seen ?? 0 }

    func rooms(expiredAt now: Int) -> [String] { lists.filter { $1.header?.firstExpiry ?? .max <= now }.map(\.key) }

    func load(_ room: String) async throws -> (rows: [Row], seen: Int, receipts: Receipts?) {
        let seen = seen(in: room)
        guard let list = lists[room], let rows = try await list.load() else { return ([], 0, nil) }
        let record: Receipts.Record? = try await storage.load(receiptsKey(of: list))
        receipts[room] = record
        return (rows.sorted { $0.entry.seq < $1.entry.seq }, seen, record.map(Receipts.init))
    }

    func unload(_ room: String) {
        lists[room]?.unload()
        receipts[room] = nil
    }

    /// Call it after the room's messages are saved.
    func save(_ next: Receipts?, in room: String) async throws {
        guard let list = lists[room], let record = next?.record, record != receipts[room] else { return }
        try await storage.save(record, as: receiptsKey(of: list))
        receipts[room] = record
    }

    func save(_ rows: [Row], seen: Int, in room: String) async throws {
        if lists[room] == nil { lists[room] = try await List("room-\(Storage.randomName())", in: storage, keys: []) }
        let header = Header(room: room, seen: seen, firstExpiry: rows.compactMap(\.entry.expiresAt).min())
        try await lists[room]?.save(Dictionary(grouping: rows) { $0.entry.n / Self.messagesPerPart }, header: header)
    }

    func deleteAll(except kept: Set<String>) async throws {
        for (room, list) in lists where !kept.contains(room) {
            try await delete(list)
            (lists[room], receipts[room]) = (nil, nil)
        }
    }

    private func receiptsKey(of list: List) -> String { "receipts-\(list.key)" }

    /// Deletes the receipts first, because only their list leads to them.
    private func delete(_ list: List) async throws {
        try await storage.delete(receiptsKey(of: list))
        try await list.delete()
    }
}
