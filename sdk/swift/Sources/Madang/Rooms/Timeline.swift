/// Keeps a list of messages current, from pages and live entries (rules 10 to 13 of docs/build/clients.md).
@MainActor
final class Timeline {
    static let pageSize = 50

    let room: String
    var list: MessageList
    /// Whether `sync` cannot continue the list.
    var needsPage = false
    /// The seq around which a feed loads its first page; `nil` means the newest page.
    var target: Int?
    /// The receipts that are saved with the messages.
    var receipts: Receipts?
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
            receipts = receipts ?? saved.receipts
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
            while list.hasOlder {
                let page = try await connection.call(
                    history(before: list.older ?? list.rows.first?.entry.seq), on: link)
                list.add(page)
                if !list.isFeed || !page.messages.isEmpty { return }  // A run of replies leaves a feed's page empty.
            }
        }
    }

    func loadNewer() async throws {
        guard list.newer != nil else { return }
        let link = try await connection.online()
        try await holdingEntries {
            while let after = list.newer {
                let page = try await connection.call(history(after: after), on: link)
                list.addNewer(page)
                if !page.messages.isEmpty { return }
            }
        }
    }

    /// Without a connection it empties the feed, which then shows the saved messages.
    func jumpToNewest() async throws {
        try await holdingEntries {
            target = nil
            guard list.newer != nil else { return }
            guard let link = connection.link else {
                list = .feed
                return
            }
            list.replace(with: try await connection.call(history(), on: link))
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

    func annotate(_ all: [Int: Annotations]) {
        for (seq, annotations) in all { list.change(seq) { $0.annotate(annotations) } }
        needsPage = true  // A sync returns no annotations.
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

    private func history(before: Int? = nil, after: Int? = nil, limit: Int = pageSize) -> Call<API.Page> {
        let view = list.isFeed ? "timeline" : nil
        return .history(room: room, after: after, before: before, limit: limit, thread: list.thread, view: view)
    }

    /// A feed keeps its position. It pages forward, because the response to `around` does not say which side has more.
    private func nextPage(size: Int) -> (after: Int?, limit: Int) {
        if let target { return (max(target, size / 2 + 1) - size / 2 - 1, size) }
        guard let newer = list.newer else { return (nil, size) }
        return (list.rows.first.map { $0.entry.seq - 1 } ?? newer, max(list.rows.count, size))
    }

    private func loadPage(_ size: Int, on link: Link) async throws {
        (needsPage, list.uncounted) = (true, [])
        let (after, limit) = nextPage(size: size)
        switch try await connection.callWithRetries(history(after: after, limit: limit), on: link) {
        case .success(let page):
            list.replace(with: page, after: after)
            refusal = nil
        case .failure(let error):
            list.replace(with: API.Page())
            refusal = error
        }
        // Large messages can end a page before the target.
        while let target, let after = list.newer, after < target {
            guard let page = try await connection.callWithRetries(history(after: after), on: link).success else {
                break
            }
            list.addNewer(page)
        }
        target = nil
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
