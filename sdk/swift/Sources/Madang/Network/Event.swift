import Foundation

/// A received PUBLISH. Its payload is decoded at the first use.
@MainActor
final class Event {
    /// Has the levels of the topic after the namespace.
    let path: [String]
    /// Names the topic without its room or user, such as `me/ack` or `rooms/msg`.
    let kind: String
    let payload: Data

    private(set) lazy var json: JSON = decoded() ?? .null
    private(set) lazy var entry = decoded(as: API.Entry.self).flatMap { $0.isWellFormed ? $0 : nil }

    init?(topic: String, payload: Data) {
        path = topic.split(separator: "/").dropFirst().map(String.init)
        let level = path.first == "me" ? 1 : 2
        guard level < path.count else { return nil }
        kind = "\(path[0])/\(path[level])"
        self.payload = payload
    }

    var room: String? { path[0] == "rooms" ? path[1] : json["room"].string }

    func decoded<Value: Decodable>(as type: Value.Type = Value.self) -> Value? { try? payload.decoded() }
}
