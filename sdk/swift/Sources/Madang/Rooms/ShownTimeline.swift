import Observation

/// What a screen shows of a timeline.
@MainActor @Observable
final class ShownTimeline {
    let timeline: Timeline
    private(set) var messages: [Message] = []
    private(set) var hasOlder = false
    private(set) var hasNewer = false
    private(set) var isCurrent = false
    private(set) var refusal: ChatError?
    private(set) var firstUnread: Int?
    /// The position of a feed's first page; `nil` for a room or a thread.
    @ObservationIgnored var start: FeedStart?

    /// The seqs that were unread at the opening of a feed.
    @ObservationIgnored private var unread: ClosedRange<Int>?

    init(_ timeline: Timeline, start: FeedStart? = nil) {
        self.timeline = timeline
        self.start = start
        if case .message(let seq) = start { timeline.target = seq }
    }

    /// Reads the unread range until a feed has its first page, because the saved list of rooms may be outdated.
    func findUnread(in rooms: RoomList) {
        guard let start, timeline.list.seen == 0, firstUnread == nil else { return }
        unread = rooms.unreadRange(in: timeline.room)
        if start == .firstUnread { timeline.target = unread?.lowerBound }
    }

    func show(_ next: [Message], of list: MessageList, me: String) {
        if next != messages { messages = next }
        (hasOlder, hasNewer) = (list.hasOlder, list.newer != nil)
        (isCurrent, refusal) = (timeline.isCurrent, timeline.refusal)
        if firstUnread == nil, let seq = unread.flatMap({ list.firstUnread(in: $0, me: me) }) { firstUnread = seq }
    }

    func end() { (messages, hasNewer, isCurrent, refusal, firstUnread) = ([], false, false, .loggedOut, nil) }
}
