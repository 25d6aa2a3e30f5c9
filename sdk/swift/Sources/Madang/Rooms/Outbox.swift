import Foundation

/// Stores each item before it sends it, and always sends the same bytes (rules 16 to 20 of docs/build/clients.md).
@MainActor
final class Outbox {
    /// The broker remembers a cid for these milliseconds.
    private static let dedupeWindow = 72 * 3_600_000
    private static let mostFiles = 10
    /// Max milliseconds for which a message waits for an earlier upload.
    private static let overtakeDelay = 10_000

    /// A message, or a change of one, that the broker has not acknowledged.
    struct Item: Codable {
        let number: Int
        var payload: String
        var entry: API.Entry
        var error: ChatError?
        var files: [WaitingFile]?

        var needsUpload: Bool { files?.contains { $0.uploaded == nil } == true }
        var message: Message { Message(entry, uploads: files?.map(\.shown) ?? [], delivery: delivery) }
        var isRefused: Bool { error?.isTemporary == false }
        var delivery: Message.Delivery { if let error, isRefused { .refused(error) } else { .waiting(error) } }
        fileprivate var key: String { "outbox.\(number)" }

        /// Writes the ids of the uploaded files into the payload, after those of the draft.
        mutating func nameFiles() throws {
            var envelope: [String: JSON] = try Data(payload.utf8).decoded()
            let ids = (entry.files ?? []).map(\.id) + (files ?? []).compactMap(\.uploaded?.id)
            envelope["files"] = .array(ids.map(JSON.string))
            payload = String(decoding: try envelope.encoded(), as: UTF8.self)
        }
    }

    private(set) var items: [Item] = []
    /// Gets the room of a changed item, and its entry if the broker has stored that.
    var onChange: (String, API.Entry?) -> Void = { _, _ in }

    let vault: FileVault

    private let storage: Storage
    private let nodes: Nodes
    private let uploader: Uploader
    /// The rooms of the messages whose files are being copied, by the number that their item will have.
    private var copying: [Int: String] = [:]
    private var link: Link?
    private var connectedAt = 0
    private var sendingRooms: Set<String> = []
    private var inFlight: Set<Int> = []
    private var lastNumber = 0

    init(storage: Storage, keys: [String], connection: Connection) async throws {
        (self.storage, nodes) = (storage, connection.nodes)
        vault = FileVault(storage: storage)
        uploader = Uploader(vault: vault, connection: connection)
        for key in keys where key.hasPrefix("outbox.") {
            if let item: Item = try await storage.load(key) { items.append(item) }
        }
        items.sort { $0.number < $1.number }
        lastNumber = items.last?.number ?? 0
        try await vault.deleteAll(among: keys, except: items.flatMap { $0.files ?? [] })
    }

    func start(on link: Link) {
        (self.link, connectedAt, sendingRooms) = (link, nodes.platform.now, [])
        link.onClosing = { [weak self] in
            for item in self?.items ?? [] { self?.startSending(in: item.entry.room) }
        }
        for item in items { resume(item) }
    }

    subscript(number: Int) -> Item? { index(of: number).map { items[$0] } }

    func add(_ draft: Draft, with attachments: [Attachment], to room: String, from user: String) async throws {
        try checkName(draft.type)
        lastNumber += 1
        let number = lastNumber
        if attachments.isEmpty { return try await add(draft, as: number, files: nil, to: room, from: user) }
        guard draft.files.count + attachments.count <= Self.mostFiles else {
            throw ChatError.invalid("A message can have \(Self.mostFiles) files; send the others in another one.")
        }
        copying[number] = room
        defer {
            copying[number] = nil
            startSending(in: room)
        }
        let files = attachments.map(WaitingFile.init)
        do {
            for (attachment, file) in zip(attachments, files) { try await vault.copy(attachment, to: file) }
            try await add(draft, as: number, files: files, to: room, from: user)
        } catch {
            try? await vault.delete(files)  // The next launch deletes what remains.
            throw error
        }
    }

    private func add(
        _ draft: Draft, as number: Int, files: [WaitingFile]?, to room: String, from user: String
    ) async throws {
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
        let payload = String(decoding: try envelope.encoded(), as: UTF8.self)
        let item = Item(number: number, payload: payload, entry: entry, files: files)
        let held = link
        held?.hold()
        defer { held?.release() }
        try await storage.save(item, as: item.key)
        items.insert(item, at: items.firstIndex { $0.number > number } ?? items.endIndex)
        resume(item)
        onChange(room, nil)
    }

    func retry(_ chosen: [Item]) async throws {
        for var item in chosen where item.isRefused {
            // The node deletes a file that has had no message for a day.
            if [.notFound, .tooOld].contains(item.error?.code) { item.files = item.files?.map(\.withoutUpload) }
            (item.error, item.entry.ts) = (nil, nodes.platform.now)
            try await update(item)
            resume(item)
        }
    }

    /// Removes the items, unless one of them is on its way to the broker.
    func discard(_ chosen: [Item]) async throws -> Bool {
        let numbers = Set(chosen.map(\.number))
        guard !numbers.isEmpty, numbers.isDisjoint(with: inFlight) else { return false }
        items.removeAll { numbers.contains($0.number) }
        for item in chosen { uploader.abort(item) }
        for item in chosen { try await remove(item) }
        startSending(in: chosen[0].entry.room)
        return true
    }

    /// Saves a change before it takes effect, so that a kill cannot undo what has been published.
    func commit(_ number: Int, _ change: (inout Item) throws -> Void) async throws {
        guard var item = self[number] else { return }
        try change(&item)
        try await storage.save(item, as: item.key)
        guard let index = index(of: number) else { return }
        items[index] = item
        startSending(in: item.entry.room)
        onChange(item.entry.room, nil)
    }

    func setProgress(_ progress: Double, ofFile file: Int, in number: Int) {
        guard let index = index(of: number) else { return }
        items[index].files?[file].progress = progress
        items[index].error = nil
        onChange(items[index].entry.room, nil)
    }

    private func index(of number: Int) -> Int? { items.firstIndex { $0.number == number } }

    private func resume(_ item: Item) {
        guard item.needsUpload else { return startSending(in: item.entry.room) }
        if let link { uploader.start(in: item.entry.room, of: self, on: link) }
    }

    private func update(_ item: Item) async throws {
        guard let index = index(of: item.number) else { return }
        items[index] = item
        onChange(item.entry.room, nil)
        try await storage.save(item, as: item.key)
    }

    private func remove(_ item: Item, stored: API.Entry? = nil) async throws {
        items.removeAll { $0.number == item.number }
        onChange(item.entry.room, stored)
        try await storage.delete(item.key)
        try await vault.delete(item.files ?? [])
    }

    /// Returns the item to publish now. An upload is overtaken at once by a change of a stored message, and by a
    /// message without attachments after `overtakeDelay` or at the end of a pause. Time offline does not count.
    private func next(in room: String, on link: Link) -> Item? {
        let waiting = items.filter { $0.entry.room == room && !$0.isRefused }
        guard let first = waiting.first else { return nil }
        let followsCopy = copying.contains { $0.value == room && $0.key < first.number }
        guard first.needsUpload || followsCopy else { return first }
        if let change = waiting.first(where: { $0.entry.target != nil }) { return change }
        guard let text = waiting.first(where: { $0.files == nil }) else { return nil }
        let wait = max(first.entry.ts, text.entry.ts, connectedAt) + Self.overtakeDelay - nodes.platform.now
        if wait <= 0 || link.isClosing { return text }
        link.run { [self] in
            try await nodes.platform.sleep(for: .milliseconds(wait))
            startSending(in: room)
        }
        return nil
    }

    private func startSending(in room: String) {
        guard let link, sendingRooms.insert(room).inserted else { return }
        link.run { [self] in
            while let item = next(in: room, on: link) {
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
        if let uploaded = item.files?.compactMap(\.uploaded) {
            item.entry.files = try (item.entry.files ?? []) + uploaded.encoded().decoded(as: [API.EntryFilesItem].self)
        }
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
