import Observation

/// The position at which a feed opens.
public enum FeedStart: Equatable, Sendable {
    case newest
    /// The first unread message, or the newest one if all are read.
    case firstUnread
    /// The message with this seq, such as a search hit.
    case message(Int)
}

/// A window of up to 500 messages of a room, with its events and without the replies in threads.
///
/// It stays current until you call ``close()`` or drop your last reference to it.
@MainActor
public final class Feed: Observable, FeedApi {
    public let room: Room

    private let shown: ShownTimeline

    init(at start: FeedStart, in room: Room) {
        self.room = room
        shown = room.account.open(.feed, at: start, in: room.state)
    }

    deinit { Task { @MainActor [room, shown] in room.state.close(shown) } }

    /// The oldest message is first. New messages and those of the outbox follow only while `hasNewer` is false.
    public var messages: [Message] { shown.messages }
    public var hasOlder: Bool { shown.hasOlder }
    public var hasNewer: Bool { shown.hasNewer }
    /// Whether `messages` has caught up with the node.
    public var isCurrent: Bool { shown.isCurrent }
    /// The seq of the first message that was unread at the opening. It is `nil` until that message has been loaded.
    public var firstUnread: Int? { shown.firstUnread }

    /// Adds the previous page. A full window drops its newest messages.
    public func loadOlder() async throws { try await load { try await $0.loadOlder() } }

    /// Adds the next page. A full window drops its oldest messages.
    public func loadNewer() async throws { try await load { try await $0.loadNewer() } }

    /// Moves the window to the present. Without a network, the feed then shows the saved messages.
    public func jumpToNewest() async throws {
        shown.start = .newest
        try await load { try await $0.jumpToNewest() }
    }

    /// Takes the newest message that the user has seen. Mentions in threads stay unread.
    public func markRead(upTo message: Message) { room.markRead(upTo: message, includingThreads: false) }

    public func send(_ text: String) async throws { try await room.send(text) }
    public func send(_ draft: Draft) async throws { try await room.send(draft) }

    public func sendFiles(_ attachments: [Attachment], draft: Draft = Draft()) async throws {
        try await room.sendFiles(attachments, draft: draft)
    }

    public func edit(_ message: Message, text: String) async throws { try await room.edit(message, text: text) }
    public func delete(_ message: Message) async throws { try await room.delete(message) }

    public func react(to message: Message, with emoji: String, isOn: Bool = true) async throws {
        try await room.react(to: message, with: emoji, isOn: isOn)
    }

    public func retry(_ message: Message) async throws { try await room.retry(message) }

    @discardableResult
    public func discard(_ message: Message) async throws -> Bool { try await room.discard(message) }

    /// Stops following the room, and empties `messages`.
    public func close() {
        room.state.close(shown)
        shown.end()
    }

    private func load(_ page: @MainActor (Timeline) async throws -> Void) async throws {
        try await page(shown.timeline)
        room.account.show()
    }
}
