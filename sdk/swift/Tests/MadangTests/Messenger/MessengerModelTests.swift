import Foundation
import Madang
import Observation
import XCTest

/// Tests a view model as an app would: with the public API, and without a node.
final class MessengerModelTests: XCTestCase, @unchecked Sendable {
    @MainActor func testRoomOpensAtTheFirstUnreadMessage() async throws {
        let chat = FakeMessenger()
        let model = MessengerModel(chat: chat)
        chat.messages = [1, 2].map { Message(API.Entry(from: API.Sender(user: "bob"), seq: $0)) }
        (chat.firstUnread, chat.hasNewer, chat.typing) = (2, true, ["bob"])
        try await model.open(model.rows[0])
        XCTAssertEqual(model.firstUnread?.seq, 2)
        XCTAssertEqual(model.typing, ["bob"])
        try await model.didShow(model.messages[1])
        XCTAssertEqual(chat.calls, ["open firstUnread", "read 2", "newer"])
    }

    @MainActor func testPictureShowsWhileItWaitsAndThenGetsAReceipt() async throws {
        let chat = FakeMessenger()
        let model = MessengerModel(chat: chat)
        try await model.open(model.rows[0])
        try await model.send("look", pictures: [Attachment(name: "cat.png", content: Data([1]))])
        let local = try await model.picture(of: model.messages[0])
        XCTAssertEqual(local, Data("local".utf8))
        XCTAssertEqual(model.status(of: model.messages[0]), "50 %")

        let stored = Message(API.Entry(from: API.Sender(user: "ann"), seq: 1, files: [API.EntryFilesItem(id: "f")]))
        let preview = try await model.picture(of: stored)
        XCTAssertEqual(preview, Data("f".utf8))
        XCTAssertEqual(model.status(of: stored), "sent")
        chat.receipts = Receipts(read: ["bob": 1])
        XCTAssertEqual(model.status(of: stored), "read")
    }
}

/// A chat with one room, which is also its own feed.
@MainActor @Observable
private final class FakeMessenger: ChatApi, RoomApi, FeedApi {
    var calls: [String] = []

    var status = Chat.Status.online
    var user: String? = "ann"
    var roomList = [RoomRow(room: API.ListedRoom(room: "team"))]
    var badge = 0

    func room(_ id: String) -> FakeMessenger { self }
    func directRoom(with other: String) -> FakeMessenger { self }
    func avatarUrl(_ avatar: String?) -> URL? { nil }

    let id = "team"
    var error: ChatError?
    var typing: [String] = []
    var receipts = Receipts()
    var details = RoomDetails()
    var members: [API.ListedMember] = []

    func openFeed(_ start: FeedStart) -> FakeMessenger {
        calls.append("open \(start)")
        return self
    }

    func sendTyping() { calls.append("type") }
    func preview(_ fileId: String) -> Data? { Data(fileId.utf8) }
    func readPending(_ message: Message, index: Int) -> Data? { Data("local".utf8) }

    var messages: [Message] = []
    var hasOlder = false
    var hasNewer = false
    var isCurrent = true
    var firstUnread: Int?

    func loadOlder() { calls.append("older") }
    func loadNewer() { calls.append("newer") }
    func jumpToNewest() { calls.append("newest") }
    func markRead(upTo message: Message) { calls.append("read \(message.entry.seq)") }
    func send(_ draft: Draft) { sendFiles([], draft: draft) }

    func sendFiles(_ attachments: [Attachment], draft: Draft) {
        let uploads = attachments.map { PendingFile(name: $0.name, size: $0.size, progress: 0.5) }
        messages.append(Message(API.Entry(data: draft.data, cid: UUID().uuidString), uploads: uploads))
    }

    func edit(_ message: Message, text: String) { calls.append("edit") }
    func delete(_ message: Message) { calls.append("delete") }
    func react(to message: Message, with emoji: String, isOn: Bool) { calls.append("react") }
    func retry(_ message: Message) { calls.append("retry") }
    func discard(_ message: Message) -> Bool { false }
    func close() { calls.append("close") }
}
