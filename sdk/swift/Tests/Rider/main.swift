// The app that tests against real nodes drive. web/test/ride/ride.mjs and web/test/sdks/app.mjs have its protocol.
import Foundation
import Madang

@MainActor
final class CountingStore: Store {
    let files: FileStore
    var written = 0

    init(path: String) { files = FileStore(directory: URL(fileURLWithPath: path)) }

    func keys() async throws -> [String] { try await files.keys() }
    func read(_ key: String) async throws -> Data? { try await files.read(key) }
    func delete(_ key: String) async throws { try await files.delete(key) }

    func write(_ value: Data, to key: String) async throws {
        written += key.utf8.count + value.count
        try await files.write(value, to: key)
    }
}

func json(_ value: some Encodable) -> JSON { try! JSON(encoding: value) }
func say(_ line: JSON) { FileHandle.standardOutput.write(try! JSONEncoder().encode(line) + [0x0A]) }

@MainActor
final class App {
    let settings = ProcessInfo.processInfo.environment
    lazy var store = CountingStore(path: settings["RIDE_DIR"]!)
    lazy var chat = Chat(url: URL(string: settings["RIDE_URL"]!)!, store: store) { self.settings["RIDE_TOKEN"] ?? "" }
    var room: Room!
    var thread: MessageThread!
    var presence: Presence?
    var feed: Feed!
    var cheers: [String: Int] = [:]
    var formerMessages: [Message] = []

    func board() async throws {
        guard let user = settings["RIDE_USER"] else { return try await chat.waitUntilStarted() }
        try await chat.logIn(user: user, password: settings["RIDE_PASSWORD"]!)
        chat.resume()
        room = try await chat.room(settings["RIDE_ROOM"]!)
        report { ["online": .bool(self.chat.status == .online), "behind": .bool(self.chat.isBehind)] }
        report { ["shown": json(self.room.messages.filter { $0.seq != nil }.map(\.text))] }
    }

    func report(_ read: @escaping @MainActor () -> JSON) {
        Task { for await line in changes(of: read) { say(line) } }
    }

    func take(_ order: JSON) async throws {
        if let text = order["send"].string {
            try await room.send(text)
        } else if let size = order["upload"].int {
            Task {
                while (try? await sendFile(Data(count: size), text: order["text"].string)) == nil {
                    try await Task.sleep(for: .seconds(1))
                }
            }
        } else {
            do {
                say(["done": try await perform(order)])
            } catch {
                say(["failed": .string((error as? ChatError)?.code.rawValue ?? "other")])
            }
        }
    }

    func sendFile(_ content: Data, text: String?) async throws -> API.UploadedFile {
        let file = try await room.upload(content, name: "사진 a+b&c.bin")
        try await room.send(Draft(text, files: [file]))
        return file
    }

    func upload(paths: [String]) async throws -> [String] {
        let uploads = paths.map { path in
            Task {
                let content = try Data(contentsOf: URL(fileURLWithPath: path))
                return try await room.upload(content, name: "file", original: path.hasSuffix(".original")).id
            }
        }
        var ids: [String] = []
        for upload in uploads { ids.append(try await upload.value) }
        return ids
    }

    func perform(_ order: JSON) async throws -> JSON {
        let text = order["text"].string ?? ""
        let message: Message! = room?.messages.last { $0.text == text }
        switch order["do"] {
        case "logIn": try await text.isEmpty ? chat.logIn() : chat.logIn(user: text, password: "x")
        case "logOut": try await chat.logOut()
        case "resume": chat.resume()
        case "pause": await chat.pause().value
        case "open": try await open(text)
        case "openDirect": room = try await chat.directRoom(with: text)
        case "send": try await room.send(text)
        case "edit": try await room.edit(message, text: "edited \(text)")
        case "delete": try await room.delete(message)
        case "react": try await room.react(to: message, with: "👍")
        case "read": room.markRead(upTo: message)
        case "type": room.sendTyping()
        case "loadOlder": try await room.loadOlderMessages()
        case "openThread": thread = room.thread(message.entry.seq)
        case "reply": try await thread.send(text)
        case "readThread": thread.markRead(upTo: message)
        case "watch": Task { for await next in try await chat.presence(of: text) { presence = next } }
        case "push": chat.setPushToken(text, provider: "apns")
        case "join": return json(try await chat.call(.roomJoin(room: text)).role)
        case "block": return json(try await chat.call(.blocksAdd(user: text)).user)
        case "upload": return json(try await upload(paths: text.components(separatedBy: " ")))
        case "sendFile":
            let file = try await sendFile(Data(contentsOf: URL(fileURLWithPath: text)), text: nil)
            return json(try await room.url(ofFile: file.id)?.absoluteString)
        default: return try await performInMessenger(order["do"], text, message)
        }
        return .null
    }

    func look(at part: JSON, _ message: Message!) -> JSON {
        switch part {
        case "status": "\(chat.status)"
        case "isBusy": json(chat.isBusy)
        case "isBehind": json(chat.isBehind)
        case "user": json(chat.user)
        case "lastError": json(chat.lastError.map { ($0 as? ChatError)?.code.rawValue ?? "other" })
        case "rooms": json(chat.rooms)
        case "unsent": json(chat.unsentCount)
        case "written": json(store.written)
        case "isCurrent": json(room.isCurrent)
        case "texts": json(room.messages.filter { $0.delivery == .sent }.map(\.text))
        case "newest": json(room.messages.last?.entry)
        case "refusals":
            json(
                room.messages.compactMap {
                    if case .refused(let error) = $0.delivery { error.code.rawValue } else { nil }
                })
        case "error": json(room.error?.code.rawValue)
        case "typing": json(room.typing)
        case "present": json(room.occupancy.users?.map(\.user).sorted())
        case "isOnline": json(presence?.isOnline)
        case "receipts": json([room.receipts.readers(of: message), room.receipts.pendingReaders(of: message)])
        case "replies": json(thread.replies.map(\.text))
        case "counts": json([thread.root?.replies?.count, thread.root?.replies?.unread])
        default: lookAtMessenger(part, message)
        }
    }
}

let orders = AsyncStream<String> { lines in
    Thread.detachNewThread {
        while let line = readLine() { lines.yield(line) }
        lines.finish()
    }
}
let app = App()
try await app.board()
for await line in orders { try await app.take(JSONDecoder().decode(JSON.self, from: Data(line.utf8))) }
