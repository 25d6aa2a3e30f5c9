// These rules apply the entries of a room's log to its messages (rule 11 of docs/build/clients.md).
extension API.Entry {
    /// Decoding gives a missing field its default.
    var isWellFormed: Bool { seq > 0 && !type.isEmpty && !from.user.isEmpty }
    var isMessage: Bool { type != "edit" && type != "delete" && type != "reaction" && type != "system" }
    var expiresAt: Int? { ttl.map { ts &+ $0 &* 1000 } }

    /// The seq of the last edit, or else that of the message. An edit can add a mention.
    var revision: Int { edited?.seq ?? seq }

    mutating func apply(_ change: API.Entry, me: String) {
        guard deleted != true else { return }
        switch change.type {
        case "delete":
            self = API.Entry(
                data: [:], from: from, n: n, room: room, seq: seq, ts: ts, type: type, answers: answers, cid: cid,
                deleted: true, thread: thread, ttl: ttl)
        case "edit":
            (data, encoding, open, annotations) = (change.data, change.encoding, nil, nil)
            meta = change.meta ?? meta
            mentions = change.mentions ?? mentions
            end = change.end ?? end
            edited = change.end == nil ? API.EntryEdited(seq: change.seq, ts: change.ts) : nil
        case "reaction":
            guard let emoji = change.data["emoji"].string else { return }
            react(with: emoji, isOn: change.data["on"] != false, isMine: change.from.user == me)
        default: break
        }
    }

    mutating func annotate(_ next: Annotations) {
        if deleted != true && next.ver >= revision { annotations = next.value }
    }

    /// Counts a reply in the thread that this message begins.
    mutating func count(reply: API.Entry, me: String) {
        var next = answers ?? API.EntryAnswers()
        next.count += 1
        next.last = API.EntryAnswersLast(from: reply.from, seq: reply.seq, ts: reply.ts)
        if reply.from.user != me && reply.seq > next.read ?? 0 { next.unread = (next.unread ?? 0) + 1 }
        answers = next
    }

    private mutating func react(with emoji: String, isOn: Bool, isMine: Bool) {
        if isMine {
            let own = mine ?? []
            guard own.contains(emoji) != isOn else { return }
            mine = isOn ? own + [emoji] : own.filter { $0 != emoji }
        }
        reactions = (reactions ?? [:]).merging([emoji: isOn ? 1 : -1], uniquingKeysWith: +).filter { $1 > 0 }
    }
}

/// The annotations of a message, as a tally announces them. `ver` is the revision that they describe.
struct Annotations: Decodable {
    let ver: Int
    let value: [String: JSON]?
}

/// A message with all changes up to the entry `asOf`. It is a class, so that a copy of a long list is cheap.
final class Row: Codable, Equatable, Sendable {
    let entry: API.Entry
    let asOf: Int
    let size: Int

    init(_ entry: API.Entry, asOf: Int = 0) {
        (self.entry, self.asOf) = (entry, asOf)
        size = entry.data.size + (entry.meta?.size ?? 0)
    }

    static func == (a: Row, b: Row) -> Bool { a === b || (a.asOf == b.asOf && a.entry == b.entry) }

    func changed(_ change: (inout API.Entry) -> Void) -> Row {
        var next = entry
        change(&next)
        return Row(next, asOf: asOf)
    }
}
