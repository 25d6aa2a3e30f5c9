/// Keeps a list of messages current, from pages and live entries (rules 10 to 13 of docs/build/clients.md).
@MainActor
final class Timeline {
    static let pageSize = 50

    let room: String
    var list: MessageList
    /// Whether `sync` cannot continue the list.
    var needsPage = false
    private(set) var refusal: ChatError?
    /// Whether live entries continue the list without a gap.
    private(set) var isCurrent = false
    private(set) var isUpdating = false

    private let connection: Connection
    private let onChange: () -> Void
    private let loading = SerialQueue()
    private let restoring = SerialQueue()
    /// Has the saved messages until they are restored.
    private var source: SavedMessages?
    private var held: [API.Entry] = []
    private var generation = 0
    private var isCounting = false

    init(room: String, list: MessageList, saved: SavedMessages?, connection: Connection, onChange: @escaping () -> Void)
    {
        (self.room, self.list, source, self.connection, self.onChange) = (room, list, saved, connection, onChange)
    }

    /// Reads the saved messages at the first call.
    func restore() async throws {
        guard source != nil else { return }
        try await restoring.run {
            guard let saved = try await source?.load(room) else { return }
            (list.rows, list.seen, source) = (saved.rows, saved.seen, nil)
        }
    }

    func disconnect() { (isCurrent, isCounting, isUpdating, held) = (false, false, false, []) }

    /// Catches up with the broker. A later update supersedes this one.
    func update(withPage: Bool = false, newMessages: Int = pageSize) {
        isCurrent = false
        if withPage { needsPage = true }
        guard let link = connection.link else { return }
        generation += 1
        isUpdating = true
        link.run { [self, started = generation] in
            try await restore()
            try await holdingEntries {
                guard started == generation else { return }
                held = []  // The response has them.
                list.doubtCounts { $0.answers?.unread != nil }  // Another device may have read them.
                let hasSynced = needsPage || list.seen == 0 ? false : try await sync(on: link)
                if !hasSynced { try await loadPage(min(list.rows.count + newMessages, Self.pageSize), on: link) }
                guard started == generation else { return }
                (isCurrent, isUpdating) = (true, false)
                if !hasSynced { needsPage = refusal != nil }
            }
        }
    }

    func loadOlder() async throws {
        let link = try await connection.online()
        try await holdingEntries {
            guard list.hasOlder else { return }
            let before = list.older ?? list.rows.first?.entry.seq
            let call = Call.history(room: room, before: before, limit: Self.pageSize, thread: list.thread)
            list.add(try await connection.call(call, on: link))
        }
    }

    func receive(_ entry: API.Entry) {
        held.append(entry)
        applyHeldEntries()
    }

    func setReactions(_ totals: [Int: [String: Int]]) {
        for (seq, counts) in totals { list.change(seq) { $0.reactions = counts.filter { $1 > 0 } } }
        needsPage = true  // A sync would count these reactions again.
    }

    func markThread(_ root: Int, readUpTo seq: Int) {
        list.markThread(root, readUpTo: seq)
        if loading.isBusy { list.uncounted.insert(root) }  // A page that is on its way may lack the mark.
    }

    /// Loads the first messages of the threads whose counts are doubtful.
    func recount() {
        guard isCurrent, !isCounting, !list.uncounted.isEmpty, let link = connection.link else { return }
        isCounting = true
        link.run { [self] in
            while let seq = list.uncounted.first { try await holdingEntries { try await loadRoot(seq, on: link) } }
            isCounting = false
        }
    }

    /// Holds back live entries during a call, since its response may lack them.
    private func holdingEntries(_ load: @MainActor () async throws -> Void) async throws {
        defer {
            applyHeldEntries()
            onChange()
        }
        try await loading.run(load)
    }

    private func applyHeldEntries() {
        guard isCurrent, !loading.isBusy else { return }
        for entry in held { list.apply(entry, me: connection.user) }
        held = []
    }

    /// Returns false after a gap or a refusal, or if a new page is cheaper.
    private func sync(on link: Link) async throws -> Bool {
        let start = list.seen
        while list.seen - start < MessageList.mostRows && !list.isFull {
            let call = Call.sync(rooms: [room: list.seen], limit: MessageList.mostRows)
            let part = try await connection.callWithRetries(call, on: link).success?.rooms.first
            guard let part, part.gap == false else { break }
            for entry in part.messages ?? [] { list.apply(entry, me: connection.user) }
            list.seen = max(list.seen, part.to ?? 0)
            if part.live == true { return true }
        }
        return false
    }

    private func loadPage(_ size: Int, on link: Link) async throws {
        (needsPage, list.uncounted) = (true, [])
        var page = API.Page()
        switch try await connection.callWithRetries(.history(room: room, limit: size, thread: list.thread), on: link) {
        case .success(let loaded): (page, refusal) = (loaded, nil)
        case .failure(let error): refusal = error
        }
        (list.rows, list.seen) = ([], page.head)
        list.add(page)
        if let root = list.thread, list[root] == nil { try await loadRoot(root, on: link) }
    }

    private func loadRoot(_ seq: Int, on link: Link) async throws {
        let isWanted = { self.list[seq] != nil || seq == self.list.thread }
        list.uncounted.remove(seq)
        guard isWanted() else { return }
        do {
            let page = try await connection.callWithRetries(.history(room: room, after: seq - 1, limit: 1), on: link)
            if let page = page.success, isWanted() {
                list.insert(page.messages.filter { $0.seq == seq }, asOf: page.head)
            }
        } catch {
            list.uncounted.insert(seq)
            throw error
        }
    }
}
