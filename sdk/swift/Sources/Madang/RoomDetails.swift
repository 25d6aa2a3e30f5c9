/// The settings of a room, and the user's own mute. Before the first connection, it has only those of the room list.
public struct RoomDetails: Equatable, Sendable {
    /// The display name; empty for a direct room.
    public var name = ""
    /// The seqs of the pinned messages, the latest pin first.
    public var pinned: [Int] = []
    /// The min seconds between two messages of a member; 0 means no slow mode.
    public var slowMode = 0
    /// The lowest user level that may write; 0 means no limit.
    public var minLevel = 0
    public var noRepeats = false
    /// The max characters of a text; `nil` means no limit.
    public var maxLength: Int?
    public var allowsFiles = true
    /// Whether only moderators can write.
    public var isFrozen = false
    public var isMuted = false
    /// When the user's mute expires, in ms since the epoch; `nil` means no mute, or one without a time limit.
    public var mutedUntil: Int?

    public init() {}
}

/// Something that has happened in a room. The message's `sender` did it.
public struct RoomEvent: Equatable, Sendable {
    /// Such as `joined`, `muted`, `pinned` or `announced`. It is no enum, because a newer node can have more types.
    public let type: String
    /// The id of the user whom the event concerns.
    public let user: String?
    /// The text of an announcement.
    public let text: String?
    public let reason: String?
    /// When a mute or ban expires, in ms since the epoch.
    public let until: Int?
    /// The new interval of slow mode.
    public let seconds: Int?
    /// The seq of the message that was pinned or unpinned.
    public let target: Int?

    init(_ data: JSON) {
        type = data["event"].string ?? "unknown"
        user = data["user"].string
        text = data["announcement"]["text"].string
        reason = data["reason"].string
        until = data["until"].int
        seconds = data["seconds"].int
        target = data["target"].int
    }
}
