import Foundation

/// Says whether a user has a connected device.
public struct Presence: Equatable, Sendable {
    public let isOnline: Bool
    public let lastActive: Date?
}

/// The users who have a room open, including you.
public struct Occupancy: Equatable, Sendable {
    /// It is `nil` without a connection, and if the broker only counts the users.
    public private(set) var users: [API.OnlineUser]?
    public var count: Int { users?.count ?? counted }

    /// The list of users leaves out the guests.
    var viewers: Int { max(counted, count) }

    private var counted = 0
    private var version = 0

    mutating func setCount(_ event: JSON) { counted = event["users"].int ?? 0 }

    mutating func applyPresence(_ event: JSON) {
        let next = event["v"].int ?? 0
        if event["mode"] != .null {
            (users, version) = (try? event["online"].decode(), next)
        } else if next > version, let user: API.OnlineUser = try? event.decode() {
            users?.removeAll { $0.user == user.user }
            if event["event"] != "leave" { users?.append(user) }
            version = next
        }
    }
}

/// Subscribes to the presence of each user whose stream has a reader.
@MainActor
final class PresenceWatcher {
    private let connection: Connection
    private var readers: [String: [UUID: AsyncStream<Presence?>.Continuation]] = [:]
    private var known: [String: Presence] = [:]

    init(connection: Connection) { self.connection = connection }

    func watch(_ user: String) -> AsyncStream<Presence?> {
        let (stream, reader) = AsyncStream.makeStream(of: Presence?.self, bufferingPolicy: .bufferingNewest(1))
        let (id, topic) = (UUID(), "users/\(user)/presence")
        readers[topic, default: [:]][id] = reader
        reader.yield(known[topic])
        reader.onTermination = { _ in Task { await self.remove(id, from: topic) } }
        connection.link?.subscribe(to: topic)
        return stream
    }

    func subscribe(on link: Link) {
        for topic in readers.keys { link.subscribe(to: topic) }
    }

    func receive(_ event: Event) {
        let lastActive = event.json["last_active_at"].double.map { Date(timeIntervalSince1970: $0 / 1000) }
        let presence = event.json["status"].string.map { Presence(isOnline: $0 == "online", lastActive: lastActive) }
        publish(presence, to: event.path.joined(separator: "/"))
    }

    func disconnect() {
        for topic in known.keys { publish(nil, to: topic) }
    }

    func end() {
        disconnect()
        for reader in readers.values.flatMap(\.values) { reader.finish() }
    }

    private func publish(_ presence: Presence?, to topic: String) {
        guard let waiting = readers[topic] else { return }
        known[topic] = presence
        for reader in waiting.values { reader.yield(presence) }
    }

    private func remove(_ id: UUID, from topic: String) {
        readers[topic]?[id] = nil
        guard readers[topic]?.isEmpty == true else { return }
        (readers[topic], known[topic]) = (nil, nil)
        connection.link?.unsubscribe(from: topic)
    }
}
