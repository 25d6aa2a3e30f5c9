import Observation

/// A message with its replies. It stays current as long as you keep a reference to it.
@MainActor
public final class MessageThread: Observable, Identifiable {
    /// The seq of the first message identifies a thread.
    public let id: Int
    /// Use the room to edit, delete and retry the thread's messages.
    public let room: Room

    private let shown: ShownTimeline

    init(_ seq: Int, in room: Room) {
        (id, self.room) = (seq, room)
        shown = room.account.openThread(seq, in: room.state)
    }

    deinit { Task { @MainActor [room, shown] in room.state.close(shown) } }

    /// Has the first message, or `nil` if that is not loaded or has gone.
    public var root: Message? { shown.messages.first { $0.seq == id } }
    /// Has the replies that are not deleted: the oldest first, and those of the outbox last.
    public var replies: [Message] { shown.messages.filter { $0.entry.thread == id && (!$0.isDeleted || $0.isRefused) } }
    public var hasOlderReplies: Bool { shown.hasOlder }

    public func send(_ text: String) async throws { try await send(Draft(text)) }

    public func send(_ draft: Draft) async throws {
        var reply = draft
        reply.thread = id
        try await room.send(reply)
    }

    /// Sends a reply with files, as ``Room/sendFiles(_:draft:)`` does.
    public func sendFiles(_ attachments: [Attachment], draft: Draft = Draft()) async throws {
        var reply = draft
        reply.thread = id
        try await room.sendFiles(attachments, draft: reply)
    }

    /// Takes the newest reply that the user has seen. The mentions up to that reply end.
    public func markRead(upTo message: Message) {
        let seq = shown.timeline.list.readMark(for: message, me: room.account.connection.user)
        guard room.account.threadMarks.mark(thread: id, in: room.id, upTo: seq) else { return }
        room.state.markThread(id, readUpTo: seq)
        room.account.didChange(room.id)
    }

    public func loadOlderReplies() async throws {
        try await shown.timeline.loadOlder()
        room.account.show()
    }
}
