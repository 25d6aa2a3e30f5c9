import Observation

/// The members of an open room, and their receipts.
@MainActor @Observable
final class RoomMembers {
    private static let events: [JSON] = ["joined", "invited", "left", "removed", "banned", "role"]
    /// The min time between two loads in a large room, where users may join all the time.
    private static let largeRoomInterval = Duration.seconds(5)

    /// The saved receipts until the node's have loaded. A restored node can have lower marks, so they are not merged.
    private(set) var receipts = Receipts()
    private var listed: [API.ListedMember] = []

    private let timeline: Timeline
    private let connection: Connection
    private let onChange: () -> Void
    @ObservationIgnored private var live = Receipts() { didSet { showReceipts() } }
    @ObservationIgnored private var hasLoaded = false
    @ObservationIgnored private var isLarge = false
    @ObservationIgnored private var isFollowed = false
    @ObservationIgnored private var isOutdated = true
    @ObservationIgnored private var isLoading = false

    init(timeline: Timeline, connection: Connection, onChange: @escaping () -> Void) {
        (self.timeline, self.connection, self.onChange) = (timeline, connection, onChange)
    }

    /// Returns the members. A large room has no receipts, so it loads its members only after this call.
    func follow() -> [API.ListedMember] {
        isFollowed = true
        load()
        return listed
    }

    func update(count: Int) {
        (isLarge, isOutdated) = (count > Receipts.mostMembers, true)
        if isLarge { replaceMarks(with: []) }
        load()
    }

    func showReceipts() {
        if hasLoaded && timeline.receipts != live {
            timeline.receipts = live
            onChange()
        }
        let next = timeline.receipts ?? live
        if next != receipts { receipts = next }
    }

    func receive(_ entry: API.Entry) {
        if entry.isMessage && entry.silent != true { live.recordMessage(from: entry.from.user) }
        guard entry.type == "system", Self.events.contains(entry.data["event"]) else { return }
        isOutdated = true
        load()
    }

    func receive(receipt: JSON) {
        guard let user = receipt["user"].string, user != connection.user else { return }
        live.advance(user, read: receipt["seq"].int, delivered: receipt["delivered"].int)
    }

    func setHidesHistory(_ hides: Bool) { live.hidesHistory = hides }

    func disconnect() { isLoading = false }

    func end() { (receipts, listed) = (Receipts(), []) }

    private var needsLoad: Bool { isOutdated && (!isLarge || isFollowed) && !connection.isGuest }

    private func load() {
        guard needsLoad, !isLoading, let link = connection.link else { return }
        isLoading = true
        link.run { [self] in
            while needsLoad {
                isOutdated = false
                let call = Call.members(room: timeline.room, limit: Receipts.mostMembers)
                let page = try await connection.callWithRetries(call, on: link).success ?? API.MembersPage()
                (isLarge, listed) = (page.total > Receipts.mostMembers, page.members)
                replaceMarks(with: page.members.filter { $0.user != connection.user })
                if isLarge { try await connection.platform.sleep(for: Self.largeRoomInterval) }
            }
            isLoading = false
        }
    }

    private func replaceMarks(with members: [API.ListedMember]) {
        hasLoaded = true
        live.replace(with: members)
    }
}
