import Observation

/// Combines the details of an open room from its topic `meta`, its row in the list and the user's mute.
@MainActor @Observable
final class RoomSettings {
    private(set) var details = RoomDetails()

    private let room: String
    private let connection: Connection
    private let onChange: () -> Void
    @ObservationIgnored private var meta: JSON?
    /// When the mute of a non-member expires, in ms; `.max` means no time limit, and 0 means no mute.
    @ObservationIgnored private var visitorMute = 0
    @ObservationIgnored private var needsMute = false
    @ObservationIgnored private var isFollowed = false

    init(room: String, connection: Connection, onChange: @escaping () -> Void) {
        (self.room, self.connection, self.onChange) = (room, connection, onChange)
    }

    /// Returns the details. The mute of a non-member costs a call, so it loads only after this one.
    func follow() -> RoomDetails {
        isFollowed = true
        loadMute()
        return details
    }

    func update(isMember: Bool) {
        needsMute = !isMember && !connection.isGuest
        loadMute()
    }

    func receive(meta next: JSON) {
        meta = next.object == nil ? nil : next
        onChange()
    }

    func receive(_ entry: API.Entry) {
        guard entry.type == "system", entry.data["user"].string == connection.user else { return }
        let event = RoomEvent(entry.data)
        if event.type == "muted" { visitorMute = event.until ?? .max }
        if event.type == "unmuted" { visitorMute = 0 }
    }

    func show(row: API.ListedRoom?) {
        var next = RoomDetails()
        if let meta {
            next.name = meta["name"].string ?? ""
            next.pinned = meta["pinned"].array?.compactMap(\.int) ?? []
            next.slowMode = meta["slow_mode"].int ?? 0
            next.minLevel = meta["min_level"].int ?? 0
            next.noRepeats = meta["no_repeats"] == true
            next.maxLength = meta["max_length"].int
            next.allowsFiles = meta["no_files"] != true
            next.isFrozen = meta["frozen"] == true
        } else if let row {
            next.name = row.name
            next.maxLength = row.maxLength
            next.allowsFiles = row.noFiles != true
            next.isFrozen = row.frozen == true
        }
        let mute = row.map { $0.muted == true ? $0.mutedUntil ?? .max : 0 } ?? visitorMute
        next.isMuted = mute > connection.nodes.now
        next.mutedUntil = next.isMuted && mute != .max ? mute : nil
        if next != details { details = next }
    }

    func end() { details = RoomDetails() }

    private func loadMute() {
        guard needsMute, isFollowed, let link = connection.link else { return }
        needsMute = false
        link.run { [self] in
            let info = try await connection.callWithRetries(.roomGet(room: room), on: link).success
            visitorMute = info?.muted == true ? info?.mutedUntil ?? .max : 0
            onChange()
        }
    }
}
