import Observation

/// What all screens of one open room share, with the values that nobody stores.
@MainActor @Observable
final class RoomState {
    private static let typingInterval = Duration.seconds(3)

    let main: ShownTimeline
    let members: RoomMembers
    let settings: RoomSettings
    let cheers = Broadcast<[String: Int]>()
    private(set) var typing: [String] = []
    private(set) var occupancy = Occupancy()
    /// The open threads and feeds.
    @ObservationIgnored var views: [ShownTimeline] = []
    @ObservationIgnored var screens = 0
    /// The counter `rewrites` of the last `meta`.
    @ObservationIgnored var rewrites: Int?
    @ObservationIgnored var isReloadDue = false

    private let connection: Connection
    private let onChange: () -> Void
    @ObservationIgnored private var typedAt: Duration?
    /// Has the text of each growing message in UTF-8. A piece can come before its message.
    @ObservationIgnored private var streams: [Int: [UInt8]] = [:]
    @ObservationIgnored private var loadingStreams: Set<Int> = []

    init(_ timeline: Timeline, connection: Connection, onChange: @escaping () -> Void) {
        (main, self.connection, self.onChange) = (ShownTimeline(timeline), connection, onChange)
        members = RoomMembers(timeline: timeline, connection: connection, onChange: onChange)
        settings = RoomSettings(room: timeline.room, connection: connection, onChange: onChange)
    }

    var id: String { main.timeline.room }
    var filter: String { "rooms/\(id)/#" }
    var timelines: [Timeline] { ([main] + views).map { $0.timeline } }

    func message(withFile file: String) -> API.Entry? {
        timelines.flatMap { $0.list.rows }.first { $0.entry.files?.contains { $0.id == file } == true }?.entry
    }

    func update(withPage: Bool, list: RoomList) {
        connection.link?.subscribe(to: filter)
        for view in views { view.findUnread(in: list) }
        for timeline in timelines { timeline.update(withPage: withPage) }
        members.update(count: list.rows[id]?.members ?? 0)
        settings.update(isMember: list.rows[id] != nil)
    }

    func show(unsent: [Outbox.Item], row: API.ListedRoom?) {
        for view in [main] + views {
            let timeline = view.timeline
            // Until its first page, a feed shows the room's messages, unless it is about to show another position.
            let isWaiting = timeline.list.isFeed && timeline.list.seen == 0 && timeline.refusal == nil
            let borrows = isWaiting && (connection.link == nil || timeline.target == nil)
            let list = borrows ? main.timeline.list.asFeed : timeline.list
            let messages = list.messages(unsent: unsent, me: connection.user)
            view.show(streams.isEmpty ? messages : messages.map(withStreamedText), of: list, me: connection.user)
            timeline.recount()
        }
        members.showReceipts()
        settings.show(row: row)
    }

    func close(_ view: ShownTimeline) {
        views.removeAll { $0 === view }
        onChange()
    }

    func disconnect() {
        (typing, occupancy, loadingStreams) = ([], Occupancy(), [])
        members.disconnect()
        for timeline in timelines { timeline.disconnect() }
        onChange()
    }

    func end() {
        (typing, occupancy) = ([], Occupancy())
        members.end()
        settings.end()
        cheers.finish()
        for view in [main] + views { view.end() }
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
            if let counts: [String: Int] = try? event.json["cheer"].decode() { cheers.yield(counts) }
            if let all: [Int: Annotations] = try? event.json["annotations"].decode() {
                for timeline in timelines { timeline.annotate(all) }
            }
            guard let totals: [Int: [String: Int]] = try? event.json["reactions"].decode() else { return }
            for timeline in timelines { timeline.setReactions(totals) }
        case "rooms/presence": occupancy.applyPresence(event.json)
        case "rooms/occupancy": occupancy.setCount(event.json)
        case "rooms/receipts": members.receive(receipt: event.json)
        case "rooms/meta":
            members.setHidesHistory(event.json["history"] == "joined")
            settings.receive(meta: event.json)
        case "rooms/stream": addPiece(event.json)
        case "rooms/live" where event.path.count == 5 && event.path[3] == "typing":
            setTyping(!event.payload.isEmpty, for: event.path[4])
        case "me/threads": markThread(event.json["thread"].int ?? 0, readUpTo: event.json["read"].int ?? 0)
        default: break
        }
    }

    private func receive(_ entry: API.Entry) {
        for timeline in timelines { timeline.receive(entry) }
        members.receive(entry)
        settings.receive(entry)
        if let target = entry.target, entry.type != "reaction" { streams[target] = nil }
        setTyping(false, for: entry.from.user)
    }

    private func setTyping(_ isTyping: Bool, for user: String) {
        guard user != connection.user, typing.contains(user) != isTyping else { return }
        typing = isTyping ? typing + [user] : typing.filter { $0 != user }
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
