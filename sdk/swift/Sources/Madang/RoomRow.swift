/// A room of the list, with its part of the outbox.
public struct RoomRow: Identifiable, Equatable, Sendable {
    public let room: API.ListedRoom
    /// The number of messages and changes that the outbox will send.
    public let waiting: Int
    /// The number of messages and changes that the user must retry or discard.
    public let refused: Int
    /// The newest message in the outbox.
    public let lastUnsent: Message?

    public var id: String { room.room }

    public init(room: API.ListedRoom, waiting: Int = 0, refused: Int = 0, lastUnsent: Message? = nil) {
        (self.room, self.waiting, self.refused, self.lastUnsent) = (room, waiting, refused, lastUnsent)
    }
}

extension RoomRow {
    /// The items of one room in the outbox.
    struct Unsent: Equatable {
        let waiting: Int
        let refused: Int
        let last: Message?
        /// The time of `last` by the clock of the nodes.
        let time: Int

        init(_ items: [Outbox.Item], skew: Int) {
            refused = items.filter(\.isRefused).count
            waiting = items.count - refused
            last = items.last(where: \.entry.isMessage)?.message
            time = last.map { $0.entry.ts + skew } ?? 0
        }
    }

    static func list(of rooms: [API.ListedRoom], unsent: [String: Unsent]) -> [RoomRow] {
        let unlisted = Set(unsent.keys).subtracting(rooms.map(\.room)).filter { $0.hasPrefix("dm~") }
        let created = unlisted.sorted().map { directRoom($0, of: unsent[$0]?.last?.sender.user) }
        let rank = { (room: API.ListedRoom) in
            (room.pinnedAt ?? 0, max(room.last?.ts ?? 0, unsent[room.room]?.time ?? 0))
        }
        return (rooms + created).sorted { rank($0) > rank($1) }.map { room in
            let own = unsent[room.room]
            return RoomRow(room: room, waiting: own?.waiting ?? 0, refused: own?.refused ?? 0, lastUnsent: own?.last)
        }
    }

    /// Describes a direct room that its first message has not created yet.
    private static func directRoom(_ id: String, of me: String?) -> API.ListedRoom {
        let users = id.split(separator: "~").dropFirst().map(String.init)
        let peer = (users.first { $0 != me } ?? me).map { API.Peer(user: $0) }
        return API.ListedRoom(kind: "direct", members: 2, room: id, peer: peer)
    }
}

extension API.ListedRoom {
    /// A larger room notifies only of mentions by default.
    private static let mostMembersForAll = 100

    /// Returns what the room adds to the badge (docs/features/notifications.md).
    func badge(at now: Int) -> Int {
        let isPutAway = peer == nil && (archived == true || hidden == true)
        let usual = isPutAway || members > Self.mostMembersForAll ? "mentions" : "all"
        let setting = notifyUntil ?? .max <= now ? usual : notify
        if setting == "none" { return 0 }
        return max((setting == "mentions" ? mentions : unread) ?? 0, markedUnread == true ? 1 : 0)
    }
}
