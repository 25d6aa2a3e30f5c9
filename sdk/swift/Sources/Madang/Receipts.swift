/// Says which members have received and read a message. Each list has ids of users, without you and the writer.
public struct Receipts: Equatable, Sendable {
    /// A larger room has no receipts.
    static let mostMembers = 100

    fileprivate struct Marks: Codable, Equatable {
        var read = 0
        var delivered = 0
        /// The membership began with this seq.
        var since = 0
        /// Whether the member has written, or has got the history as unread.
        var isActive = false
    }

    /// The stored form of the receipts.
    struct Record: Codable, Equatable {
        fileprivate let hidesHistory: Bool
        fileprivate let members: [String: Marks]
    }

    /// Whether new members cannot read earlier messages.
    var hidesHistory = false
    private var members: [String: Marks] = [:]

    /// Makes receipts for a preview or a test, from the seq up to which each user has read or received the room.
    public init(read: [String: Int] = [:], delivered: [String: Int] = [:]) {
        for user in Set(read.keys).union(delivered.keys) { advance(user, read: read[user], delivered: delivered[user]) }
    }

    init(_ record: Record) { (hidesHistory, members) = (record.hidesHistory, record.members) }

    var record: Record { Record(hidesHistory: hidesHistory, members: members) }

    public func readers(of message: Message) -> [String] { select(message) { covers($0.read, of: $0, seq: $1) } }

    public func recipients(of message: Message) -> [String] {
        select(message) { covers(max($0.read, $0.delivered), of: $0, seq: $1) }
    }

    /// Leaves out members who hide their receipts, and later members unless they have got the message as unread.
    public func pendingReaders(of message: Message) -> [String] { select(message) { $0.read < $1 } }

    /// Marks only move forward, since a receipt can be newer than the response to a call.
    mutating func advance(_ user: String, read: Int?, delivered: Int?) {
        var marks = members[user] ?? Marks()
        (marks.read, marks.delivered) = (max(marks.read, read ?? 0), max(marks.delivered, delivered ?? 0))
        members[user] = marks
    }

    /// The broker moves the mark of a writer, but sends no receipt.
    mutating func recordMessage(from user: String) { members[user]?.isActive = true }

    mutating func replace(with listed: [API.ListedMember]) {
        let former = members
        members = [:]
        for member in listed {
            guard let read = member.read else { continue }
            var marks = former[member.user] ?? Marks()
            marks.isActive = read < member.since || (marks.since == member.since && marks.isActive)
            marks.since = member.since
            members[member.user] = marks
            advance(member.user, read: read, delivered: member.delivered)
        }
    }

    /// Marks begin where the membership began, so joining alone covers no earlier message.
    private func covers(_ mark: Int, of member: Marks, seq: Int) -> Bool {
        let coversEarlier = !hidesHistory && (member.isActive || mark > member.since)
        return mark >= seq && (seq > member.since || coversEarlier)
    }

    private func select(_ message: Message, where matches: (Marks, Int) -> Bool) -> [String] {
        members.filter { $0 != message.sender.user && matches($1, message.seq ?? .max) }.keys.sorted()
    }
}
