import Foundation

/// Stores each item before it sends it, and always sends the same bytes (rules 16 to 20 of docs/build/clients.md).
@MainActor
final class Outbox {
    /// The broker remembers a cid for these milliseconds.
    private static let dedupeWindow = 72 * 3_600_000

    /// A message, or a change of one, that the broker has not acknowledged.
    struct Item: Codable {
        let number: Int
        let payload: String
        var entry: API.Entry
        var error: ChatError?

        var isRefused: Bool { error?.isTemporary == false }
        var delivery: Message.Delivery { if let error, isRefused { .refused(error) } else { .waiting(error) } }
        fileprivate var key: String { "outbox.\(number)" }
    }

    private(set) var items: [Item] = []
    /// Gets the room of a changed item, and its entry if the broker has stored that.
    var onChange: (String, API.Entry?) -> Void = { _, _ in }

    private let storage: Storage
    private let nodes: Nodes
    private var link: Link?
    private var sendingRooms: Set<String> = []
    private var inFlight: Set<Int> = []
    private var lastNumber = 0

    init(storage: Storage, keys: [String], nodes: Nodes) async throws {
        (self.storage, self.nodes) = (storage, nodes)
        for key in keys where key.hasPrefix("outbox.") {
            if let item: Item = try await storage.load(key) { items.append(item) }
        }
        items.sort { $0.number < $1.number }
        lastNumber = items.last?.number ?? 0
    }

    func start(on link: Link) {
        (self.link, sendingRooms) = (link, [])
        for item in items { startSending(in: item.entry.room) }
    }

    func add(_ draft: Draft, to room: String, from user: String) async throws {
        try checkName(draft.type)
        var envelope: Fields = [
            "cid": UUID().uuidString, "data": draft.data, "target": draft.target, "reply_to": draft.replyTo,
            "thread": draft.thread, "mentions": draft.mentions.isEmpty ? nil : draft.mentions, "meta": draft.meta,
            "ttl": draft.timeToLive.map { max($0.components.seconds, 1) }, "silent": draft.isSilent ? true : nil,
        ]
        var entry: API.Entry = try envelope.encoded().decoded()
        (entry.room, entry.type, entry.from.user, entry.ts) = (room, draft.type, user, nodes.platform.now)
        if !draft.files.isEmpty {
            entry.files = try draft.files.encoded().decoded()
            envelope.values["files"] = draft.files.map(\.id)
        }
        lastNumber += 1
        let item = Item(
            number: lastNumber, payload: String(decoding: try envelope.encoded(), as: UTF8.self), entry: entry)
        let held = link
        held?.hold()
        defer { held?.release() }
        try await storage.save(item, as: item.key)
        items.append(item)
        startSending(in: room)
        onChange(room, nil)
    }

    func retry(_ chosen: [Item]) async throws {
        for var item in chosen where item.isRefused {
            (item.error, item.entry.ts) = (nil, nodes.platform.now)
            try await update(item)
            startSending(in: item.entry.room)
        }
    }

    /// Removes the items, unless one of them is on its way to the broker.
    func discard(_ chosen: [Item]) async throws -> Bool {
        let numbers = Set(chosen.map(\.number))
        guard !numbers.isEmpty, numbers.isDisjoint(with: inFlight) else { return false }
        items.removeAll { numbers.contains($0.number) }
        for item in chosen { try await remove(item) }
        return true
    }

    private func update(_ item: Item) async throws {
        guard let index = items.firstIndex(where: { $0.number == item.number }) else { return }
        items[index] = item
        onChange(item.entry.room, nil)
        try await storage.save(item, as: item.key)
    }

    private func remove(_ item: Item, stored: API.Entry? = nil) async throws {
        items.removeAll { $0.number == item.number }
        onChange(item.entry.room, stored)
        try await storage.delete(item.key)
    }

    private func startSending(in room: String) {
        guard let link, sendingRooms.insert(room).inserted else { return }
        link.run { [self] in
            while let item = items.first(where: { $0.entry.room == room && !$0.isRefused }) {
                if let pause = try await send(item, on: link) { try await nodes.platform.sleep(for: pause) }
                try Task.checkCancellation()
            }
            sendingRooms.remove(room)
        }
    }

    /// Returns the time for which the room must wait after a temporary refusal.
    private func send(_ unsent: Item, on link: Link) async throws -> Duration? {
        var item = unsent
        link.hold()
        defer { link.release() }
        do {
            item.entry.seq = try await publish(item, on: link)
        } catch let error as ChatError where !link.isClosed {
            if error.problem.status == 401 || error.code == .moved { throw error }  // The next connection sends it.
            item.error = error
            try await update(item)
            return error.isTemporary ? error.retryDelay : nil
        }
        item.entry.ts = nodes.now
        try await remove(item, stored: item.entry)
        return nil
    }

    private func publish(_ item: Item, on link: Link) async throws -> Int {
        if nodes.platform.now - item.entry.ts > Self.dedupeWindow {
            throw ChatError(.tooOld, status: 400, "The message has waited for 72 hours; check whether it has arrived.")
        }
        inFlight.insert(item.number)
        defer { inFlight.remove(item.number) }
        let topic = "rooms/\(item.entry.room)/send/\(item.entry.type)"
        return try await link.publish(topic, payload: Data(item.payload.utf8), cid: item.entry.cid)
    }
}
