import Foundation

/// A message with its edits and reactions.
public struct Message: Identifiable, Equatable, Sendable {
    public enum ID: Hashable, Sendable {
        /// The user's own message keeps its `cid` as the id when the broker stores it.
        case cid(String)
        case seq(Int)
    }

    public enum Delivery: Equatable, Sendable {
        /// The outbox sends it by itself. An error says why it waits, for example in slow mode.
        case waiting(ChatError?)
        /// It stays in the outbox until the user retries or discards it.
        case refused(ChatError)
        case sent
    }

    public let id: ID
    var row: Row
    /// Also covers the user's edits, deletions and reactions to this message.
    public internal(set) var delivery = Delivery.sent
    /// The attachments of a message that waits in the outbox.
    public internal(set) var uploads: [PendingFile] = []

    /// Has all fields that the broker has sent.
    public var entry: API.Entry { row.entry }
    /// It is `nil` until the broker has stored the message.
    public var seq: Int? { entry.seq > 0 ? entry.seq : nil }
    public var sender: API.Sender { entry.from }
    public var date: Date { Date(timeIntervalSince1970: Double(entry.ts) / 1000) }
    /// It is `nil` if the data has no text. The text of a stream grows.
    public var text: String? { entry.data["text"].string }
    public var files: [API.EntryFilesItem] { entry.files ?? [] }
    public var reactions: [String: Int] { entry.reactions ?? [:] }
    /// Has the counts of the thread that this message begins.
    public var replies: API.EntryAnswers? { entry.answers }
    public var isEdited: Bool { entry.edited != nil }
    public var isDeleted: Bool { entry.deleted == true }
    public var isStreaming: Bool { entry.open == true }

    /// The event of a system entry, which only a ``Feed`` contains.
    public var event: RoomEvent? { entry.type == "system" ? RoomEvent(entry.data) : nil }

    /// Compares the content, so that a message stays equal when its page is loaded again.
    public static func == (a: Message, b: Message) -> Bool {
        a.id == b.id && a.delivery == b.delivery && a.uploads == b.uploads && (a.row === b.row || a.entry == b.entry)
    }

    var isRefused: Bool { if case .refused = delivery { true } else { false } }

    func storedSeq() throws -> Int {
        guard let seq else { throw ChatError.invalid("The message is not stored yet; wait until it has a seq.") }
        return seq
    }
}

extension Message {
    /// Makes a message for a preview or a test of your screens.
    public init(_ entry: API.Entry, delivery: Delivery = .sent) {
        self.init(id: .seq(entry.seq), row: Row(entry), delivery: delivery)
    }

    /// Makes a message of the outbox with its attachments, for a preview or a test.
    public init(_ entry: API.Entry, uploads: [PendingFile], delivery: Delivery = .waiting(nil)) {
        self.init(id: .cid(entry.cid ?? ""), row: Row(entry), delivery: delivery, uploads: uploads)
    }
}

/// A message to send, with the fields of the envelope in docs/reference/mqtt.md.
public struct Draft: Sendable {
    public var type = "text"
    public var data: JSON
    public var files: [API.UploadedFile] = []
    public var replyTo: Int?
    public var thread: Int?
    public var mentions: [String] = []
    public var timeToLive: Duration?
    public var meta: JSON?
    public var isSilent = false

    var target: Int?

    public init(_ text: String? = nil, files: [API.UploadedFile] = [], replyTo: Int? = nil, mentions: [String] = []) {
        data = text.map { ["text": .string($0)] } ?? [:]
        (self.files, self.replyTo, self.mentions) = (files, replyTo, mentions)
    }

    /// Makes a message of your own type, such as a poll.
    public init(type: String, data: JSON) { (self.type, self.data) = (type, data) }
}

/// Throws unless the name can be one level of a topic.
func checkName(_ name: String) throws {
    let isPlain = name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "_.:@=|~-".contains($0)) }
    guard isPlain, (1...300).contains(name.count) else {
        throw ChatError.invalid(
            "\"\(name)\" is not a valid id or type; use letters, digits and . _ : - (in user ids also @ | =)")
    }
}
