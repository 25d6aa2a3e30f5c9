import Foundation
import XCTest

@testable import Madang

/// Plays the recordings of testdata/contract. sdk/DESIGN.md has their format.
final class ContractTests: XCTestCase, @unchecked Sendable {
    @MainActor func testRecordings() async throws { try await playAll(floor: 0) }
    @MainActor func testRecordingsWithNumbersOf14Digits() async throws { try await playAll(floor: 22_100_000_000_000) }

    @MainActor private func playAll(floor: Int) async throws {
        func raised(_ value: JSON, key: String = "") -> JSON {
            let seqKeys = ["seq", "head", "read", "delivered", "first", "from", "to", "target", "team"]
            return switch value {
            case .int(let seq) where seq > 0 && seqKeys.contains(key): .int(floor + seq)
            case .array(let items): .array(items.map { raised($0) })
            case .object(let fields):
                .object(Dictionary(uniqueKeysWithValues: fields.map { ($0, raised($1, key: $0)) }))
            default: value
            }
        }
        let names = try FileManager.default.contentsOfDirectory(atPath: testdata.path + "/contract")
        XCTAssertEqual(names.count, 24)
        // The SDK tests a silent connection with a request, which NetworkTests checks.
        for name in names.sorted() where !name.contains("dead-connection") {
            try await Player().play(raised(readJSON("contract/\(name)"))["steps"].array!, name: name)
        }
    }
}

@MainActor
private final class Player {
    let store = MemoryStore()
    var platform = FakePlatform()
    var chat: Chat!
    var room: Room!
    var saves = false
    var sent: [JSON] = []
    var ids: [String] = []
    var payloads: [String: Data] = [:]
    /// Has the ids of the open calls by their names, and those of the open publishes by their topics.
    var open: [String: [Int]] = [:]
    var response = Promise<HTTPResponse>()
    var runningActions = 0

    var socket: FakeSocket { platform.sockets.last! }

    func play(_ steps: [JSON], name: String) async throws {
        for (index, step) in steps.enumerated() {
            let (kind, value) = step.object!.first!
            let next = sent.isEmpty ? .null : sent.removeFirst()
            guard next == step["sent"] else { return XCTFail("\(name), step \(index): the client has sent \(next)") }
            switch kind {
            case "do": start(value)
            case "received": try receive(value)
            case "drop": socket.drop()
            case "wait": await platform.advance(by: .milliseconds(value.int!))
            case "shows":
                for (part, want) in value.object! { XCTAssertEqual(shown(part), want, "\(name), step \(index)") }
            default: XCTAssertEqual(kind, "sent")
            }
            await settle()
        }
        XCTAssertEqual(sent, [], name)
        XCTAssertEqual(runningActions, 0, name)
    }

    func launch(at time: Int) {
        platform = FakePlatform()
        platform.startedAt = time
        platform.onRequest = { [self] request in
            if request.url.hasSuffix("/connect") {
                return HTTPResponse(status: 200, body: Data(#"{"servers":[]}"#.utf8))
            }
            let (path, body) = (URL(string: request.url)!.path, try request.body?.decoded(as: JSON.self))
            sent.append(object(["http": "\(request.method) \(path)", "token": request.token, "body": body]))
            response = Promise()
            return try await response.value
        }
        platform.onSocket = { [self] socket in
            open = [:]
            socket.onPacket = record
            socket.onAbort = { self.sent.append(["close": true]) }
        }
        chat = Chat(
            addresses: ["http://chat.test"], store: store, secrets: store, savesMessages: saves, issuer: nil,
            platform: platform)
        chat.resume()
    }

    func name(of id: String) -> JSON {
        if !ids.contains(id) { ids.append(id) }
        return "<id\(ids.firstIndex(of: id)! + 1)>"
    }

    func record(_ packet: ClientPacket) {
        switch packet {
        case .connect(let id, let token):
            sent.append(["connect": ["client_id": name(of: id), "clean": true, "password": .string(token)]])
        case .subscribe(_, let filter): sent.append(["subscribe": .string(filter)])
        case .disconnect: sent.append(["disconnect": true])
        case .ping: socket.deliver(.other)
        case .puback, .unsubscribe: break
        case .publish(let id?, let topic, let payload) where topic.hasPrefix("chat/me/rpc/"):
            let (call, value) = (String(topic.split(separator: "/").last!), try! payload.decoded(as: JSON.self))
            socket.deliver(.puback(id: id, reason: 0, Properties()))
            guard ["home", "history", "sync", "whoami", "auth.renew"].contains(call) else {
                return socket.publish(
                    "chat/me/reply", ["id": value["id"], "error": ["status": 403, "code": "forbidden"]])
            }
            open[call, default: []].append(value["id"].int!)
            sent.append(["call": .string(call), "params": value["params"]])
        case .publish(let id, let topic, let payload):
            var value: JSON = try! payload.decoded()
            if let cid = value["cid"].string {
                XCTAssertEqual(payloads.updateValue(payload, forKey: cid) ?? payload, payload)
                value = .object(value.object!.merging(["cid": name(of: cid)]) { $1 })
            }
            if let id { open[topic, default: []].append(id) }
            sent.append(["publish": .string(topic), "qos": id == nil ? 0 : 1, "payload": value])
        }
    }

    func start(_ step: JSON) {
        saves = saves || step["saves"] == true
        if chat == nil || step["action"] == "restart" { launch(at: platform.now + (step["after"].int ?? 0)) }
        runningActions += 1
        Task {
            try await act(step)
            runningActions -= 1
        }
    }

    func act(_ step: JSON) async throws {
        let message: Message! = room?.messages.first { $0.text == step["text"].string }
        switch step["action"] {
        case "log_in":
            try await chat.logIn(
                user: step["user"].string!, password: step["password"].string!, device: step["device"].string)
        case "log_out": try await chat.logOut()
        case "foreground": chat.resume()
        case "background": chat.pause()
        case "open": room = try await chat.room(step["room"].string!)
        case "send": try await room.send(step["text"].string!)
        case "retry": try await room.retry(message)
        case "discard": try await room.discard(message)
        case "read": room.markRead(upTo: room.messages.last!)
        case "type": room.sendTyping()
        default: XCTAssertEqual(step["action"], "restart")
        }
    }

    func receive(_ recorded: JSON) throws {
        var text = String(decoding: try recorded.encoded(), as: UTF8.self)
        for id in ids { text = text.replacingOccurrences(of: name(of: id).string!, with: id) }
        let packet: JSON = try Data(text.utf8).decoded()
        if let status = packet["status"].int {
            response.resolve(HTTPResponse(status: status, body: try packet["body"].encoded()))
        } else if let reason = packet["connack"].int {
            let shown = packet["properties"].object?.compactMapValues(\.string) ?? [:]
            socket.deliver(.connack(reason: reason, Properties(user: shown)))
            if reason != 0 { socket.drop() }
        } else if let call = packet["reply"].string {
            let id = JSON.int(open[call]!.removeFirst())
            socket.publish("chat/me/reply", ["id": id, "result": packet["result"], "error": packet["error"]])
        } else if let topic = packet["puback"].string {
            let properties = Properties(user: ["seq": "\(packet["seq"].int ?? 0)"])
            socket.deliver(.puback(id: open[topic]!.removeFirst(), reason: packet["reason"].int!, properties))
        } else {
            socket.publish(packet["publish"].string!, packet["payload"])
        }
    }

    func shown(_ part: String) -> JSON {
        switch part {
        case "status": chat.status == .loggedOut ? "logged-out" : "\(chat.status)"
        case "rooms": .array(chat.rooms.map { object(["room": $0.room, "unread": $0.unread, "last": $0.last?.text]) })
        default: .array(room.messages.map(row))
        }
    }

    func row(_ message: Message) -> JSON {
        let (status, error): (String?, ChatError?) =
            switch message.delivery {
            case .sent: (nil, nil)
            case .waiting(let error): ("waiting", error)
            case .refused(let error): ("refused", error)
            }
        return object([
            "seq": message.seq, "from": message.sender.user, "text": message.text,
            "edited": message.isEdited ? true : nil,
            "deleted": message.entry.deleted, "reactions": message.entry.reactions, "status": status,
            "problem": error?.code.rawValue,
        ])
    }
}
