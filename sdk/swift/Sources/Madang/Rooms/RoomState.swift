import Observation

/// What a screen shows of a timeline.
@MainActor @Observable
final class Feed {
    let timeline: Timeline
    fileprivate(set) var messages: [Message] = []
    fileprivate(set) var hasOlder = false
    fileprivate(set) var isCurrent = false
    fileprivate(set) var refusal: ChatError?

    init(_ timeline: Timeline) { self.timeline = timeline }
}

/// What all screens of one open room share, with the values that nobody stores.
@MainActor @Observable
final class RoomState {
    private static let typingInterval = Duration.seconds(3)
    private static let memberEvents: [JSON] = ["joined", "invited", "left", "removed", "banned"]

    let feed: Feed
    private(set) var typing: [String] = []
    private(set) var occupancy = Occupancy()
    private(set) var receipts = Receipts()
    @ObservationIgnored var threads: [Feed] = []
    @ObservationIgnored var screens = 0

    private let connection: Connection
    private let onChange: () -> Void
    @ObservationIgnored private var typedAt: Duration?
    /// Has the text of each growing message in UTF-8. A piece can come before its message.
    @ObservationIgnored private var streams: [Int: [UInt8]] = [:]
    @ObservationIgnored private var loadingStreams: Set<Int> = []
    @ObservationIgnored private var isLarge = false
    @ObservationIgnored private var areMembersOutdated = false
    @ObservationIgnored private var isLoadingMembers = false

    init(_ timeline: Timeline, connection: Connection, onChange: @escaping () -> Void) {
        (feed, self.connection, self.onChange) = (Feed(timeline), connection, onChange)
    }

    var id: String { feed.timeline.room }
    var filter: String { "rooms/\(id)/#" }
    var timelines: [Timeline] { ([feed] + threads).map { $0.timeline } }

    func update(withPage: Bool, members: Int) {
        connection.link?.subscribe(to: filter)
        for timeline in timelines { timeline.update(withPage: withPage) }
        isLarge = members > Receipts.mostMembers
        if isLarge { receipts.replace(with: []) }
        loadMembers()
    }

    func show(unsent: [Outbox.Item]) {
        for feed in [feed] + threads {
            let timeline = feed.timeline
            let messages = timeline.list.messages(unsent: unsent, me: connection.user)
            feed.messages = streams.isEmpty ? messages : messages.map(withStreamedText)
            (feed.hasOlder, feed.isCurrent, feed.refusal) = (
                timeline.list.hasOlder, timeline.isCurrent, timeline.refusal
            )
            timeline.recount()
        }
    }

    func disconnect() {
        (typing, occupancy, loadingStreams, isLoadingMembers) = ([], Occupancy(), [], false)
        for timeline in timelines { timeline.disconnect() }
        onChange()
    }

    func end() {
        (typing, occupancy, receipts) = ([], Occupancy(), Receipts())
        for feed in [feed] + threads { (feed.messages, feed.isCurrent, feed.refusal) = ([], false, .loggedOut) }
    }

    /// Never waits for a connection, since a late value is wrong (rule 22 of docs/build/clients.md).
    func sendTyping() {
        let now = connection.platform.uptime
        guard let link = connection.link, typedAt.map({ now - $0 >= Self.typingInterval }) ?? true else { return }
        typedAt = now
        link.notify("rooms/\(id)/live/typing/\(connection.user)", "1")
    }

    func markThread(_ root: Int, readUpTo seq: Int) {
        for timeline in timelines { timeline.markThread(root, readUpTo: seq) }
    }

    func receive(_ event: Event) {
        switch event.kind {
        case "rooms/msg": event.entry.map(receive)
        case "rooms/tally":
            guard let totals: [Int: [String: Int]] = try? event.json["reactions"].decode() else { return }
            for timeline in timelines { timeline.setReactions(totals) }
        case "rooms/presence": occupancy.applyPresence(event.json)
        case "rooms/occupancy": occupancy.setCount(event.json)
        case "rooms/receipts":
            guard let user = event.json["user"].string, user != connection.user else { return }
            receipts.advance(user, read: event.json["seq"].int, delivered: event.json["delivered"].int)
        case "rooms/meta": receipts.hidesHistory = event.json["history"] == "joined"
        case "rooms/stream": addPiece(event.json)
        case "rooms/live" where event.path.count == 5 && event.path[3] == "typing":
            setTyping(!event.payload.isEmpty, for: event.path[4])
        case "me/threads": markThread(event.json["thread"].int ?? 0, readUpTo: event.json["read"].int ?? 0)
        default: break
        }
    }

    private func receive(_ entry: API.Entry) {
        for timeline in timelines { timeline.receive(entry) }
        if entry.type == "system" && Self.memberEvents.contains(entry.data["event"]) { loadMembers() }
        if entry.isMessage && entry.silent != true { receipts.recordMessage(from: entry.from.user) }
        if let target = entry.target, entry.type != "reaction" { streams[target] = nil }
        setTyping(false, for: entry.from.user)
    }

    private func setTyping(_ isTyping: Bool, for user: String) {
        guard user != connection.user, typing.contains(user) != isTyping else { return }
        typing = isTyping ? typing + [user] : typing.filter { $0 != user }
    }

    private func loadMembers() {
        areMembersOutdated = true
        guard let link = connection.link, !isLoadingMembers else { return }
        isLoadingMembers = true
        link.run { [self] in
            while areMembersOutdated && !isLarge {
                areMembersOutdated = false
                let call = Call.members(room: id, limit: Receipts.mostMembers)
                let page = try await connection.callWithRetries(call, on: link).success ?? API.MembersPage()
                isLarge = page.total > Receipts.mostMembers
                receipts.replace(with: page.members.filter { $0.user != connection.user })
            }
            isLoadingMembers = false
        }
    }

    private func withStreamedText(_ stored: Message) -> Message {
        guard stored.isStreaming, let text = streams[stored.entry.seq] else { return stored }
        var message = stored
        message.row = stored.row.changed { $0.data = ["text": .string(String(decoding: text, as: UTF8.self))] }
        return message
    }

    private func addPiece(_ piece: JSON) {
        guard let seq = piece["seq"].int, let text = piece["text"].string else { return }
        let (known, offset) = (streams[seq] ?? [], piece["offset"].int ?? 0)
        if (0...known.count).contains(offset) { return grow(seq, to: Array(known.prefix(offset)) + text.utf8) }
        guard let link = connection.link, loadingStreams.insert(seq).inserted else { return }
        link.run { [self] in
            // A failure loses nothing, because the end of the stream has the whole text.
            if let state = try? await link.call(.streamGet(room: id, seq: seq)) {
                grow(seq, to: Array(state.text.utf8))
            }
            loadingStreams.remove(seq)
        }
    }

    private func grow(_ seq: Int, to text: [UInt8]) {
        guard text.count > streams[seq]?.count ?? 0 else { return }
        streams[seq] = text
        onChange()
    }
}
