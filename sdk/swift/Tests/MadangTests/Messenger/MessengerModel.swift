import Foundation
import Madang
import Observation

/// The view model of a messenger. The app passes its `Chat`, and a test passes a fake.
@MainActor @Observable
final class MessengerModel {
    private let chat: any ChatApi
    private var room: (any RoomApi)?
    private var feed: (any FeedApi)?

    init(chat: any ChatApi) { self.chat = chat }

    var rows: [RoomRow] { chat.roomList }
    var badge: Int { chat.badge }
    var messages: [Message] { feed?.messages ?? [] }
    var typing: [String] { room?.typing ?? [] }
    /// Scroll to this message, and draw the line "New messages" above it.
    var firstUnread: Message? { messages.first { $0.entry.seq == feed?.firstUnread } }

    func open(_ row: RoomRow) async throws {
        let opened = try await chat.room(row.id)
        feed?.close()
        (room, feed) = (opened, opened.openFeed(.firstUnread))
    }

    /// Marks a visible message as read, and loads the next page at either end.
    func didShow(_ message: Message) async throws {
        guard let feed else { return }
        feed.markRead(upTo: message)
        if feed.hasOlder && message.id == messages.first?.id { try await feed.loadOlder() }
        if feed.hasNewer && message.id == messages.last?.id { try await feed.loadNewer() }
    }

    func didType() { room?.sendTyping() }

    func send(_ text: String, pictures: [Attachment] = []) async throws {
        try await feed?.sendFiles(pictures, draft: Draft(text))
        try await feed?.jumpToNewest()
    }

    func picture(of message: Message) async throws -> Data? {
        guard let file = message.files.first else { return try await room?.readPending(message, index: 0) }
        return try await room?.preview(file.id)
    }

    func status(of message: Message) -> String {
        switch message.delivery {
        case .waiting: message.uploads.first.map { "\(Int($0.progress * 100)) %" } ?? "waiting"
        case .refused(let error): error.localizedDescription
        case .sent: room?.receipts.readers(of: message).isEmpty == false ? "read" : "sent"
        }
    }
}
