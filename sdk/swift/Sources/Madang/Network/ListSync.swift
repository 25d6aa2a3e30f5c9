/// The whole list of rooms, or its changes.
struct ListUpdate {
    var rows: [String: API.ListedRoom] = [:]
    var removed: Set<String> = []
    var isWhole = false
    var token: String?
    var total: Int?
}

/// Gets the list of rooms for one connection: from `me/changes`, or else with calls (docs/features/rooms.md).
@MainActor
final class ListSync {
    private let link: Link
    private let hasChanges: Bool
    /// A guest has no list of rooms.
    private let isGuest: Bool
    /// Gets `nil` if the node refuses the subscription.
    private let first = Promise<ListUpdate?>()
    private var hasFirst = false
    private var arriving = ListUpdate()

    init(link: Link, hasChanges: Bool, isGuest: Bool, token: String?) {
        (self.link, self.hasChanges, self.isGuest) = (link, hasChanges, isGuest)
        if isGuest { return }
        if hasChanges {
            link.subscribe(to: "me/changes", since: token ?? "0")
        } else {
            link.subscribe(to: "rooms/+/head")
        }
    }

    /// Returns the id of the user, and the first update.
    func load() async throws -> (user: String, ListUpdate) {
        if isGuest { return (try await link.call(.whoami()).user, ListUpdate(isWhole: true)) }
        if hasChanges {
            let user = try await link.call(.home(noRooms: true)).user.user
            if let update = try await first.value { return (user, update) }
            link.subscribe(to: "rooms/+/head")
        }
        let home = try await link.call(.home())
        var (rooms, cursor) = (home.rooms, home.more ? home.next : nil)
        while cursor != nil {
            let page = try await link.call(.roomsList(after: cursor, limit: 1000, sort: "newest"))
            rooms += page.rooms
            cursor = page.more ? page.next : nil
        }
        return (home.user.user, ListUpdate(rows: Dictionary(rooms.map { ($0.room, $0) }) { $1 }, isWhole: true))
    }

    /// Returns the update that an event completes, unless `load` returns that one.
    func receive(_ event: Event) throws -> ListUpdate? {
        if event.kind == "me/error" && event.json["topic"].string?.hasSuffix("/me/changes") == true {
            if hasFirst { throw ChatError.offline("the node has ended the updates of the list of rooms") }
            first.resolve(nil)
        }
        guard event.kind == "me/changes" else { return nil }
        if event.json["reset"] == true { arriving = ListUpdate(isWhole: true) }
        for row in event.json["rooms"].array ?? [] {
            guard let room = row["room"].string else { continue }
            arriving.rows[room] = row["removed"] == true ? nil : try? row.decode(as: API.ListedRoom.self)
            if row["removed"] == true { arriving.removed.insert(room) }
        }
        guard let token = event.json["next"].string else { return nil }
        (arriving.token, arriving.total) = (token, event.json["total"].int)
        defer { (arriving, hasFirst) = (ListUpdate(), true) }
        first.resolve(arriving)
        return hasFirst ? arriving : nil
    }
}
