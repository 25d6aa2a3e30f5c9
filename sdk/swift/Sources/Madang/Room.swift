import Foundation
import Observation

/// An open room. It stays current as long as you keep a reference to it, for example in the `@State` of its screen.
@MainActor
public final class Room: Observable, Identifiable {
    public let id: String

    let state: RoomState
    let account: Account

    init(_ state: RoomState, account: Account) { (id, self.state, self.account) = (state.id, state, account) }

    deinit { Task { @MainActor [account, state] in account.close(state) } }

    /// Has the oldest message first, and those of the outbox last. It includes the replies in threads.
    public var messages: [Message] { state.feed.messages }
    /// Whether `messages` has caught up with the node. Before that, it has the saved messages.
    public var isCurrent: Bool { state.feed.isCurrent }
    public var hasOlderMessages: Bool { state.feed.hasOlder }
    /// Has the ids of the other users who are typing.
    public var typing: [String] { state.typing }
    public var occupancy: Occupancy { state.occupancy }
    public var receipts: Receipts { state.receipts }

    /// Says why the user cannot read the room.
    public var error: ChatError? {
        let isNewDirectRoom = state.feed.refusal?.code == .notFound && id.hasPrefix("dm~")
        return isNewDirectRoom ? nil : state.feed.refusal
    }

    public func send(_ text: String) async throws { try await send(Draft(text)) }

    /// Returns when the outbox has the message on disk. Keep the user's text until then, since the store can fail.
    public func send(_ draft: Draft) async throws {
        try await changeOutbox { try await $0.add(draft, to: id, from: account.connection.user) }
    }

    public func edit(_ message: Message, text: String) async throws {
        try await change(message, type: "edit", data: ["text": .string(text)])
    }

    public func delete(_ message: Message) async throws { try await change(message, type: "delete", data: [:]) }

    /// Pass the emoji with its variation selector, as keyboards do, since the broker counts that form.
    public func react(to message: Message, with emoji: String, isOn: Bool = true) async throws {
        try await change(message, type: "reaction", data: ["emoji": .string(emoji), "on": .bool(isOn)])
    }

    /// Sends a refused message again, or the refused changes of a stored one.
    public func retry(_ message: Message) async throws {
        try await changeOutbox { try await $0.retry(unsent(message)) }
    }

    /// Takes a message out of the outbox, or the unsent changes of a stored one. It returns false if that is too late.
    ///
    /// A message that was on its way when the connection broke may be stored all the same, and then appears again.
    @discardableResult
    public func discard(_ message: Message) async throws -> Bool {
        try await changeOutbox { try await $0.discard(unsent(message)) }
    }

    /// Takes the newest message that the user has seen. If your screen hides the replies in threads, pass false.
    public func markRead(upTo message: Message, includingThreads: Bool = true) {
        let (list, me) = (state.feed.timeline.list, account.connection.user)
        let seq = list.readMark(for: message, me: me)
        if includingThreads { account.threadMarks.markMentions(in: id, upTo: seq, loaded: list.mentions(of: me)) }
        account.list.markRead(id, upTo: seq)
        account.didChangeMarks()
    }

    /// Shows the typing indicator to the others. Call it at each key press.
    public func sendTyping() { state.sendTyping() }

    /// Adds a page of history to `messages`.
    public func loadOlderMessages() async throws {
        try await state.feed.timeline.loadOlder()
        account.show()
    }

    /// Opens the thread of the message with this seq. Without a network, it has the replies among `messages`.
    public func thread(_ seq: Int) -> MessageThread { MessageThread(seq, in: self) }

    /// Uploads a file for a ``Draft``. It needs a network to begin, and then outlasts outages of up to ten minutes.
    public func upload(
        _ content: Data, name: String, onProgress: @escaping @MainActor (Double) -> Void = { _ in }
    ) async throws -> API.UploadedFile {
        try await Upload(connection: account.connection, room: id, name: name, content: content, onProgress: onProgress)
            .run()
    }

    /// Returns a link that works without a login for some hours, or `nil` if the file or its preview does not exist.
    public func url(ofFile file: String, preview: Bool = false) async throws -> URL? {
        let link = try await account.connection.online()
        let found = try await link.call(.filesLinks(ids: [file], room: id)).links[file]
        return (preview ? found?.thumb : found?.url).flatMap { URL(string: link.url + $0) }
    }

    private func change(_ message: Message, type: String, data: JSON) async throws {
        var draft = Draft(type: type, data: data)
        draft.target = try message.storedSeq()
        try await send(draft)
    }

    private func unsent(_ message: Message) -> [Outbox.Item] {
        account.outbox.items.filter {
            $0.entry.room == id && (message.id == .cid($0.entry.cid ?? "") || $0.entry.target == message.entry.seq)
        }
    }

    private func changeOutbox<Value: Sendable>(_ change: @MainActor (Outbox) async throws -> Value) async throws
        -> Value
    {
        try account.checkActive()
        defer {
            account.connection.hurry()  // The connection can break while the store saves the change.
            account.show()
        }
        return try await change(account.outbox)
    }
}
