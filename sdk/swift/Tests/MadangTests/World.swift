import Foundation

@testable import Madang

@MainActor
final class FakeNode {
    var lineage = "original"
    var isDown = false
    var isBehind = false
    var refusal: ServerPacket?
    /// Has the requests and connections that brought a password or a token.
    var secrets: [String] = []
    /// Has the problems with which the next requests of a path or a call fail.
    var problems: [String: [JSON]] = [:]
    var stored: [String] = []
}

/// An app with its store, and nodes that respond at once.
@MainActor
final class World {
    let store = FailingStore()
    let node = FakeNode()
    lazy var nodes = ["https://a": node]
    var platform = FakePlatform()
    var chat: Chat!
    var user = "ann"
    var rooms: JSON = [["room": "r"]]
    var renewal: JSON = "renewal"
    var clockError = 0
    var issuer: TokenProvider?
    /// Returns the result of a call from its params, or `nil` for no reply.
    var results: [String: (JSON) -> JSON?] = [:]

    var socket: FakeSocket { platform.sockets.last! }

    func wait(_ seconds: Double) async { await platform.advance(by: .milliseconds(Int(seconds * 1000))) }

    func launch(at addresses: [String] = ["https://a"], hoursLater: Int = 0) async {
        let time = platform.now + hoursLater * 3_600_000
        platform = FakePlatform()
        platform.startedAt = time
        platform.onRequest = respond
        platform.onSocket = { socket in socket.onPacket = { self.serve($0, on: socket) } }
        chat = Chat(
            addresses: addresses, store: store, secrets: store, savesMessages: true, issuer: issuer,
            platform: platform)
        chat.resume()
        await settle()
    }

    @discardableResult
    func logIn(room id: String = "r") async throws -> Room {
        if chat == nil { await launch() }
        try await chat.logIn(user: user, password: "x")
        let room = try await chat.room(id)
        await settle()
        return room
    }

    func leaveUnsent(_ text: String) async throws {
        chat.pause()
        await settle()
        try await chat.room("r").send(text)
    }

    private func respond(to request: HTTPRequest) throws -> HTTPResponse {
        let parts = request.url.components(separatedBy: "/api/v1/")
        guard let node = nodes[parts[0]], !node.isDown else { throw ChatError.offline("refused") }
        let body: JSON
        switch parts[1] {
        case "connect":
            body = object([
                "servers": nodes.keys.sorted().map { ["ws": "ws\($0.dropFirst(4))/mqtt"] }, "lineage": node.lineage,
            ])
        case "health?check=leader": body = node.isBehind ? ["status": 503, "code": "no_quorum"] : [:]
        case "whoami" where issuer != nil || user.hasPrefix("guest~"):
            body = ["namespace": "chat", "user": .string(user), "expires_at": .int(platform.now + 3_600_000)]
        case _ where request.isUpload: body = ["upload": "u", "offset": 0, "file": ["id": "f"]]
        default:
            node.secrets.append(parts[1])
            if let problem = node.problems[parts[1]]?.popLast() {
                body = problem
                break
            }
            let expiry = platform.now - clockError + 3_600_000
            body = ["token": "token \(node.secrets.count)", "renewal": renewal, "expires_at": .int(expiry)]
        }
        return HTTPResponse(status: body["status"].int ?? 200, body: try body.encoded())
    }

    private func serve(_ packet: ClientPacket, on socket: FakeSocket) {
        guard let node = nodes[socket.url], !node.isDown else { return socket.drop() }
        switch packet {
        case .connect:
            node.secrets.append("CONNECT")
            let properties = Properties(user: ["lineage": node.lineage, "time": "\(platform.now - clockError)"])
            socket.deliver(node.refusal ?? .connack(reason: 0, properties))
        case .publish(let id?, let topic, let payload):
            let (name, request) = (String(topic.split(separator: "/").last!), try! payload.decoded(as: JSON.self))
            socket.deliver(.puback(id: id, reason: 0, Properties()))
            if let text = request["data"]["text"].string { return node.stored.append(text) }
            if let problem = node.problems[name]?.popLast() {
                return socket.publish("chat/me/reply", ["id": request["id"], "error": problem])
            }
            let usual: JSON = name == "home" ? ["user": ["user": .string(user)], "rooms": rooms] : [:]
            guard let result = results[name, default: { _ in usual }](request["params"]) else { return }
            socket.publish("chat/me/reply", ["id": request["id"], "result": result])
        default: socket.deliver(.other)
        }
    }
}
