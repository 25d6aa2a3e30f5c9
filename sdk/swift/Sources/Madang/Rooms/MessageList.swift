/// A run of the messages of a room, a thread or a feed, with none missing. It applies entries, and does no I/O.
struct MessageList {
    static let mostRows = 1000
    private static let mostFeedRows = 500
    private static let mostBytes = 8_000_000

    /// Has the seq of the thread's first message, or `nil` for the whole room.
    var thread: Int?
    /// Whether the list follows the history view `timeline`, with events and without replies.
    private(set) var isFeed = false
    var rows: [Row] = []
    /// The rows include all entries up to this seq.
    var seen = 0
    /// Has the cursor of the next older page.
    var older: Int?
    var hasOlder = true
    /// The cursor of the next newer page; `nil` means that the list ends at the present. Only a feed has one.
    private(set) var newer: Int?
    /// Has the first messages of the threads whose counts only the broker knows.
    var uncounted: Set<Int> = []
    /// Has the user's acknowledged items until their entries arrive.
    private var acknowledged: [API.Entry] = []
    private var rowLimit = mostRows
    private var byteLimit = mostBytes

    init(thread: Int? = nil, rows: [Row] = []) { (self.thread, self.rows) = (thread, rows) }

    static var feed: MessageList {
        var list = MessageList()
        (list.isFeed, list.rowLimit) = (true, mostFeedRows)
        return list
    }

    /// The same messages as a feed shows them.
    var asFeed: MessageList {
        var list = self
        list.isFeed = true
        list.rows = rows.filter { !isHiddenReply($0.entry) }
        return list
    }

    var isFull: Bool { bytes >= byteLimit }
    private var bytes: Int { rows.reduce(0) { $0 + $1.size } }

    subscript(seq: Int?) -> Row? { index(of: seq).map { rows[$0] } }

    func mentions(of user: String) -> [API.Entry] { rows.map(\.entry).filter { $0.mentions?.contains(user) == true } }

    /// Returns the read mark for a seen message. That of the newest one includes later edits that mention the user.
    func readMark(for message: Message, me: String) -> Int {
        let seq = message.seq ?? rows.last?.entry.seq ?? 0
        let isNewest = rows.allSatisfy { $0.entry.seq <= seq || $0.entry.deleted == true }
        return isNewest ? mentions(of: me).map(\.revision).reduce(seq, max) : seq
    }

    func newest(count: Int, bytes: Int) -> [Row] {
        var (start, left) = (rows.count, bytes)
        while start > max(rows.count - count, 0) && left > 0 {
            start -= 1
            left -= rows[start].size
        }
        return Array(rows[start...])
    }

    /// Returns the messages as they will be when the broker has stored the outbox.
    func messages(unsent: [Outbox.Item], me: String) -> [Message] {
        var cids: Set<String> = []  // A cid can repeat after the broker has forgotten it.
        var shown = rows.map { row in
            if let cid = row.entry.cid, row.entry.from.user == me, cids.insert(cid).inserted {
                return Message(id: .cid(cid), row: row)
            }
            return Message(id: .seq(row.entry.seq), row: row)
        }
        for own in acknowledged.map({ Message($0, uploads: [], delivery: .sent) }) + unsent.map(\.message) {
            let (entry, delivery) = (own.entry, own.delivery)
            if let target = entry.target, let index = shown.lastIndex(where: { $0.seq == target }) {
                shown[index].row = shown[index].row.changed { $0.apply(entry, me: me) }
                if !shown[index].isRefused { shown[index].delivery = delivery }
            } else if entry.isMessage || own.isRefused, !isFeed || belongsAtEnd(entry),
                cids.insert(entry.cid ?? "").inserted
            {
                shown.append(own)
            }
        }
        return shown
    }

    mutating func insert(_ entries: [API.Entry], asOf head: Int) {
        let all = rows + entries.filter(\.isWellFormed).map { Row($0, asOf: head) }
        rows = Dictionary(all.map { ($0.entry.seq, $0) }) { $1 }.values.sorted { $0.entry.seq < $1.entry.seq }
    }

    /// Returns the first unread message among these seqs, if the list reaches back to their start.
    func firstUnread(in range: ClosedRange<Int>, me: String) -> Int? {
        guard !hasOlder || older ?? rows.first?.entry.seq ?? .max <= range.lowerBound else { return nil }
        return rows.lazy.map(\.entry).first {
            range.contains($0.seq) && $0.isMessage && $0.from.user != me && $0.silent != true && $0.deleted != true
        }?.seq
    }

    /// Replaces the rows by the newest page, or by the page that follows the seq `after`.
    mutating func replace(with page: API.Page, after: Int? = nil) {
        (rows, seen, newer) = ([], page.head, nil)
        guard let after else { return add(page) }
        (older, hasOlder) = (after + 1, after >= max(page.first, 1))
        addNewer(page)
    }

    /// Adds an older page. A feed then drops its newest rows, while the limits of other lists grow.
    mutating func add(_ page: API.Page) {
        insert(page.messages, asOf: page.head)
        (older, hasOlder) = (page.next, page.more)
        byteLimit = bytes + Self.mostBytes
        if !isFeed { rowLimit = rows.count + Self.mostRows }
        guard rows.count > rowLimit else { return }
        rows.removeLast(rows.count - rowLimit)
        newer = rows.last?.entry.seq
    }

    mutating func addNewer(_ page: API.Page) {
        insert(page.messages, asOf: page.head)
        newer = page.more ? page.next : nil
    }

    mutating func prune(now: Int, visibleFrom: Int) {
        remove { $0.entry.seq < visibleFrom || $0.entry.expiresAt ?? .max <= now }
        acknowledged.removeAll { [seen] in $0.seq <= seen }
        let kept = newest(count: rowLimit, bytes: byteLimit)
        guard kept.count < rows.count else { return }
        rows = rows.dropLast(kept.count).filter { $0.entry.seq == thread } + kept
        (older, hasOlder) = (kept.first?.entry.seq, true)
    }

    mutating func apply(_ entry: API.Entry, me: String) {
        guard entry.seq > seen, entry.isWellFormed else { return }
        seen = entry.seq
        countInThread(entry, me: me)
        let isShown = entry.isMessage || (isFeed && entry.type == "system")
        guard isShown else { return change(entry.target, by: entry.seq) { $0.apply(entry, me: me) } }
        if let key = entry.collapseKey {
            remove { $0.entry.collapseKey == key && $0.entry.from.user == entry.from.user && $0.entry.seq < entry.seq }
        }
        let isNew = entry.seq > rows.last?.entry.seq ?? 0
        if isNew && belongsAtEnd(entry) { rows.append(Row(entry, asOf: seen)) }
    }

    /// Applies an own reaction at once, since a large room sends only totals.
    mutating func acknowledge(_ entry: API.Entry, me: String) {
        if entry.type == "reaction" {
            change(entry.target) { $0.apply(entry, me: me) }
        } else {
            acknowledged.append(entry)
        }
    }

    mutating func markThread(_ root: Int, readUpTo seq: Int) {
        if let replies = self[root]?.entry.answers, seq >= replies.last.seq {
            change(root) { $0.answers = API.EntryAnswers(count: replies.count, last: replies.last, read: seq) }
        } else {
            uncounted.insert(root)
        }
    }

    mutating func doubtCounts(where isDoubtful: (API.Entry) -> Bool) {
        for row in rows where row.entry.answers != nil && isDoubtful(row.entry) { uncounted.insert(row.entry.seq) }
    }

    /// Changes a loaded message, unless its page already included the entry `cause`.
    mutating func change(_ seq: Int?, by cause: Int = .max, _ change: (inout API.Entry) -> Void) {
        if let index = index(of: seq), rows[index].asOf < cause { rows[index] = rows[index].changed(change) }
    }

    private func belongsAtEnd(_ entry: API.Entry) -> Bool {
        isFeed ? newer == nil && !isHiddenReply(entry) : thread == nil || entry.thread == thread
    }

    /// Follows docs/features/threads.md. A first message before the loaded ones is assumed to exist.
    private func isHiddenReply(_ entry: API.Entry) -> Bool {
        guard let thread = entry.thread, entry.meta?["in_room"] != true else { return false }
        guard let root = self[thread]?.entry else { return hasOlder && thread < rows.first?.entry.seq ?? .max }
        return root.isMessage && root.thread == nil
    }

    private func index(of seq: Int?) -> Int? { seq.flatMap { seq in rows.lastIndex { $0.entry.seq == seq } } }

    private mutating func remove(where hasGone: (Row) -> Bool) {
        let gone = rows.filter(hasGone)
        uncounted.formUnion(gone.compactMap(\.entry.thread))
        if !gone.isEmpty { rows.removeAll(where: hasGone) }
    }

    /// Follows the rules of docs/features/threads.md.
    private mutating func countInThread(_ entry: API.Entry, me: String) {
        if entry.type == "delete", let target = entry.target {
            // A deletion does not name the thread of its target.
            if self[target] == nil { doubtCounts { $0.seq < target } }
            if let root = self[target]?.entry.thread { uncounted.insert(root) }
        }
        guard entry.isMessage, let root = self[entry.thread]?.entry, root.thread == nil else { return }
        change(root.seq, by: entry.seq) { $0.count(reply: entry, me: me) }
        if entry.collapseKey != nil || entry.silent == true { uncounted.insert(root.seq) }
    }
}
