import Foundation
import Observation

/// An open room. It stays current as long as you keep a reference to it, for example in the `@State` of its screen.
@MainActor
public final class Room: Observable, Identifiable, RoomApi {
    public let id: String

    let state: RoomState
    let account: Account

    init(_ state: RoomState, account: Account) { (id, self.state, self.account) = (state.id, state, account) }

    deinit { Task { @MainActor [account, state] in account.close(state) } }

    /// Has the oldest message first, and those of the outbox last. It includes the replies in threads.
    public var messages: [Message] { state.main.messages }
    /// Whether `messages` has caught up with the node. Before that, it has the saved messages.
    public var isCurrent: Bool { state.main.isCurrent }
    public var hasOlderMessages: Bool { state.main.hasOlder }
    /// Has the ids of the other users who are typing.
    public var typing: [String] { state.typing }
    public var occupancy: Occupancy { state.occupancy }
    public var receipts: Receipts { state.members.receipts }
    /// The members, or the first 100 of a larger room. The list is empty for a guest and until it has loaded.
    public var members: [API.ListedMember] { state.members.follow() }
    /// The name, pins and rules of the room, and the user's own mute.
    public var details: RoomDetails { state.settings.follow() }
    /// The number of users and guests who have the room open.
    public var viewers: Int { state.occupancy.viewers }
    /// A new stream of the room's cheers. At most once a second, it yields the number of new ones by name.
    public var cheers: AsyncStream<[String: Int]> { state.cheers.stream() }

    /// Says why the user cannot read the room.
    public var error: ChatError? {
        let isNewDirectRoom = state.main.refusal?.code == .notFound && id.hasPrefix("dm~")
        return isNewDirectRoom ? nil : state.main.refusal
    }

    public func send(_ text: String) async throws { try await send(Draft(text)) }

    /// Returns when the outbox has the message on disk. Keep the user's text until then, since the store can fail.
    public func send(_ draft: Draft) async throws {
        try await sendFiles([], draft: draft)
    }

    /// Returns when the store has a copy of the files. The outbox uploads them, also after an outage or a restart.
    ///
    /// Messages of a room keep the order of the calls. A text overtakes an upload only after waiting 10 s for it.
    public func sendFiles(_ attachments: [Attachment], draft: Draft = Draft()) async throws {
        try await changeOutbox { try await $0.add(draft, with: attachments, to: id, from: account.connection.user) }
    }

    /// Returns the content of one of a message's `uploads`, for a local thumbnail. It is `nil` once the message is sent.
    public func readPending(_ message: Message, index: Int) async throws -> Data? {
        try account.checkActive()
        guard let files = unsent(message).first?.files, files.indices.contains(index) else { return nil }
        return try await account.outbox.vault.read(0..<files[index].size, of: files[index])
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
    /// It also aborts the upload of the message's attachments, and deletes their copies.
    /// A message that was on its way when the connection broke may be stored all the same, and then appears again.
    @discardableResult
    public func discard(_ message: Message) async throws -> Bool {
        try await changeOutbox { try await $0.discard(unsent(message)) }
    }

    /// Takes the newest message that the user has seen. If your screen hides the replies in threads, pass false.
    public func markRead(upTo message: Message, includingThreads: Bool = true) {
        let (list, me) = (state.main.timeline.list, account.connection.user)
        let seq = list.readMark(for: message, me: me)
        if includingThreads { account.threadMarks.markMentions(in: id, upTo: seq, loaded: list.mentions(of: me)) }
        account.list.markRead(id, upTo: seq)
        account.didChangeMarks()
    }

    /// Shows the typing indicator to the others. Call it at each key press.
    public func sendTyping() { state.sendTyping() }

    /// Sends a cheer, such as `heart`. Without a connection it is dropped, because a late cheer is wrong.
    public func cheer(_ name: String) throws {
        try checkName(name)
        account.connection.link?.notify("rooms/\(id)/cheer/\(name)", "")
    }

    /// Opens the room's timeline at a position. Without a network, the feed shows the saved messages.
    public func openFeed(_ start: FeedStart = .newest) -> Feed { Feed(at: start, in: self) }

    /// Adds a page of history to `messages`.
    public func loadOlderMessages() async throws {
        try await state.main.timeline.loadOlder()
        account.show()
    }

    /// Opens the thread of the message with this seq. Without a network, it has the replies among `messages`.
    public func thread(_ seq: Int) -> MessageThread { MessageThread(seq, in: self) }

    /// Uploads a file for a ``Draft``. It needs a network to begin, and then outlasts outages of up to ten minutes.
    ///
    /// `original` has the meaning of ``Attachment/original``.
    public func upload(
        _ content: Data, name: String, original: Bool = false,
        onProgress: @escaping @MainActor (Double) -> Void = { _ in }
    ) async throws -> API.UploadedFile {
        let upload = Upload(
            connection: account.connection, room: id, name: name, size: content.count, original: original,
            read: { Data(content.dropFirst($0.lowerBound).prefix($0.count)) }, onProgress: onProgress)
        return try await upload.run()
    }

    /// Returns the preview of a picture, the file itself if it is a small picture without one, or else `nil`.
    ///
    /// The preview of a loaded message is cached in the store, so that an offline launch can show it.
    public func preview(_ fileId: String) async throws -> Data? {
        try account.checkActive()
        if let cached = try await account.previews.read(fileId, in: id) { return cached }
        let file = state.message(withFile: fileId)?.files?.first { $0.id == fileId }
        guard let content = try await account.connection.downloadPreview(fileId, described: file, in: id) else {
            return nil
        }
        try account.checkActive()
        if let message = state.message(withFile: fileId) {
            await account.keep(preview: content, of: fileId, in: message)
        }
        return content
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
