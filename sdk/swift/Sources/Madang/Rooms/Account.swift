import Foundation
import Observation

/// The rooms, the outbox and the saved messages of the user who is logged in.
@MainActor @Observable
final class Account {
    private static let savedRooms = 200
    private static let savedMessages = (count: 200, bytes: 500_000)
    private static let prefetchedRooms = 20
    private static let leastPrefetched = 5
    private static let reloadPause = (least: Duration.milliseconds(300), mostJitter: Duration.seconds(10))

    private(set) var rooms: [API.ListedRoom] = []
    private(set) var unsentCount = 0
    /// The outbox by room.
    private(set) var unsent: [String: RoomRow.Unsent] = [:]
    private(set) var badge = 0

    let connection: Connection
    let list: RoomList
    let threadMarks: ThreadMarks
    let outbox: Outbox
    let previews: PreviewCache
    let presence: PresenceWatcher
    let pushTokens: PushTokens
    let tasks = TaskSet()

    private let storage: Storage
    private let clusters: KnownClusters
    private let owner: Saved<Owner>
    private let saved: SavedMessages
    private let savesMessages: Bool
    private let saving = SerialQueue()
    /// Has the timelines of open rooms, and those of other rooms until they are saved.
    @ObservationIgnored private var timelines: [String: Timeline] = [:]
    @ObservationIgnored private var opened: [String: RoomState] = [:]
    @ObservationIgnored private var unsaved: Set<String> = []
    @ObservationIgnored private var unshown: Set<String> = []
    @ObservationIgnored private var saveTimer: ScheduledAction?
    @ObservationIgnored private var expiryTimer: ScheduledAction?
    @ObservationIgnored private var listSync: ListSync?
    /// Has the events that wait for the list of rooms.
    @ObservationIgnored private var held: [(Event, ListUpdate?)] = []

    init(owner: Owner, connection: Connection, storage: Storage, clusters: KnownClusters, savesMessages: Bool)
        async throws
    {
        (self.connection, self.storage, self.clusters, self.savesMessages) = (
            connection, storage, clusters, savesMessages
        )
        let keys = try await storage.keys()
        self.owner = try await Saved("owner", in: storage, default: owner)
        list = try await RoomList(storage: storage, keys: keys, connection: connection)
        threadMarks = try await ThreadMarks(storage: storage, list: list, connection: connection)
        outbox = try await Outbox(storage: storage, keys: keys, connection: connection)
        previews = try await PreviewCache(storage: storage, keys: keys)
        saved = try await SavedMessages(storage: storage, keys: keys)
        presence = PresenceWatcher(connection: connection)
        pushTokens = PushTokens(connection: connection)
        outbox.onChange = { [weak self] room, stored in
            if let stored, let state = self?.opened[room] {
                for timeline in state.timelines { timeline.list.acknowledge(stored, me: connection.user) }
            }
            self?.didChange(room)
        }
        show()
        saveSoon()  // This deletes the messages that have expired.
    }

    func checkActive() throws {
        if tasks.isCancelled { throw ChatError.loggedOut }
    }

    func end() {
        tasks.cancel()
        storage.isClosed = true
        connection.end()
        presence.end()
        saveTimer?.cancel()
        expiryTimer?.cancel()
        for state in opened.values { state.end() }
        (opened, timelines) = ([:], [:])
    }

    // MARK: - Open rooms

    func open(_ id: String) async throws -> RoomState {
        let state =
            opened[id] ?? RoomState(timeline(of: id), connection: connection) { [weak self] in self?.didChange(id) }
        opened[id] = state
        state.screens += 1
        if state.screens == 1 { update(id, withPage: true) }
        connection.hurry()
        do {
            try await state.main.timeline.restore()
            try checkActive()
        } catch {
            close(state)
            throw error
        }
        show(id)
        return state
    }

    func openThread(_ root: Int, in state: RoomState) -> ShownTimeline {
        let known = state.timelines.flatMap { $0.list.rows }.filter { $0.entry.seq == root || $0.entry.thread == root }
        let rows = Dictionary(known.map { ($0.entry.seq, $0) }) { first, _ in first }.sorted { $0.key < $1.key }
        return open(MessageList(thread: root, rows: rows.map(\.value)), at: nil, in: state)
    }

    func open(_ messages: MessageList, at start: FeedStart?, in state: RoomState) -> ShownTimeline {
        let view = ShownTimeline(makeTimeline(of: state.id, messages, saved: nil), start: start)
        state.views.append(view)
        view.findUnread(in: list)
        view.timeline.update()
        show(state.id)
        return view
    }

    func close(_ state: RoomState) {
        state.screens -= 1
        guard state.screens == 0 else { return }
        opened[state.id] = nil
        state.cheers.finish()
        connection.link?.unsubscribe(from: state.filter)
        didChange(state.id)
    }

    private func timeline(of room: String) -> Timeline {
        let timeline = timelines[room] ?? makeTimeline(of: room, MessageList(), saved: saved)
        timelines[room] = timeline
        return timeline
    }

    private func makeTimeline(of room: String, _ list: MessageList, saved: SavedMessages?) -> Timeline {
        Timeline(room: room, list: list, saved: saved, connection: connection) { [weak self] in self?.didChange(room) }
    }

    private func update(_ room: String, withPage: Bool) {
        opened[room]?.update(withPage: withPage, list: list)
    }

    // MARK: - Showing and saving

    func didChange(_ room: String) {
        unsaved.insert(room)
        showSoon(room)
        saveSoon()
    }

    /// Leaves the messages alone, so that a screen can set a mark whenever they change.
    func didChangeMarks() {
        show()
        saveSoon()
    }

    /// Shows all events of a burst at once.
    private func showSoon(_ room: String) {
        if unshown.isEmpty { tasks.add { self.show() } }
        unshown.insert(room)
    }

    func show(_ room: String? = nil) {
        guard !tasks.isCancelled else { return }
        for (id, state) in opened where id == room || unshown.contains(id) {
            for timeline in state.timelines { prune(timeline) }
            state.show(unsent: outbox.items.filter { $0.entry.room == id }, row: list.rows[id])
        }
        unshown = []
        list.removePreviews(expiredAt: connection.nodes.now)
        let shown = list.shown.map(threadMarks.withoutReadMentions)
        if shown != rooms { rooms = shown }
        unsentCount = outbox.items.filter { !$0.isRefused }.count
        let byRoom = Dictionary(grouping: outbox.items, by: \.entry.room).mapValues {
            RoomRow.Unsent($0, skew: connection.nodes.skew)
        }
        if byRoom != unsent { unsent = byRoom }
        let sum = shown.reduce(0) { $0 + $1.badge(at: connection.nodes.now) }
        if sum != badge { badge = sum }
        scheduleExpiry()
    }

    /// Caches a preview. A full disk must not hide the picture, so the failure only becomes `lastError`.
    func keep(preview: Data, of file: String, in message: API.Entry) async {
        guard savesMessages else { return }
        do { try await previews.add(preview, of: file, in: message) } catch { connection.lastError = error }
        didChange(message.room)  // The message may have been deleted meanwhile.
    }

    /// A timer stands still while the device sleeps, so a resume calls this too.
    func removeExpired() {
        for room in opened.keys { didChange(room) }
        show()
        saveSoon()
    }

    private func prune(_ timeline: Timeline) {
        timeline.list.prune(now: connection.nodes.now, visibleFrom: list.rows[timeline.room]?.visibleFrom ?? 0)
    }

    private func scheduleExpiry() {
        let now = connection.nodes.now
        var times = rooms.compactMap { $0.last?.expiresAt }
        for timeline in opened.values.flatMap({ $0.timelines }) {
            times += timeline.list.rows.compactMap { $0.entry.expiresAt }
        }
        // No packet reports the end of a timed mute or notification setting.
        let ends = opened.values.map { $0.settings.details.mutedUntil } + rooms.map(\.notifyUntil)
        times += (ends + [saved.firstExpiry, previews.firstExpiry]).compactMap { $0 }.filter { $0 > now }
        expiryTimer?.cancel()
        expiryTimer = times.min().map { time in
            connection.platform.schedule(after: .milliseconds(max(time, now) - now)) { self.removeExpired() }
        }
    }

    private func saveSoon() {
        guard saveTimer == nil, !tasks.isCancelled else { return }
        saveTimer = connection.platform.schedule(after: .seconds(1)) { self.tasks.add(self.save) }
    }

    func save() async {
        await saving.run {
            saveTimer?.cancel()
            saveTimer = nil
            let changed = unsaved.union(saved.rooms(expiredAt: connection.nodes.now))
            unsaved = []
            do {
                try await save(changed)
            } catch {
                unsaved.formUnion(changed)
                connection.lastError = error
            }
            for (room, timeline) in timelines
            where opened[room] == nil && !unsaved.contains(room) && !timeline.isUpdating {
                timelines[room] = nil
                saved.unload(room)
            }
        }
    }

    private func save(_ changed: Set<String>) async throws {
        let kept = Set(list.newestFirst.prefix(savesMessages ? Self.savedRooms : 0).map(\.room))
        try await saved.deleteAll(except: kept)
        var current = owner.value
        current.user = connection.user
        try await owner.save(current)
        if !connection.login.http.isOutdated { try await clusters.save() }
        try await list.save(withRows: savesMessages)
        try await threadMarks.save()
        let expired = saved.rooms(expiredAt: connection.nodes.now)
        for room in changed.intersection(kept) where timelines[room] != nil || expired.contains(room) {
            let timeline = timeline(of: room)
            try await timeline.restore()
            prune(timeline)
            let rows = timeline.list.newest(count: Self.savedMessages.count, bytes: Self.savedMessages.bytes)
            try await saved.save(rows, seen: timeline.needsPage ? 0 : timeline.list.seen, in: room)
            try await saved.save(timeline.receipts, in: room)
        }
        try await deleteUnusedPreviews(in: changed, savedRooms: kept)
        if !tasks.isCancelled { scheduleExpiry() }
    }

    /// Keeps a preview only while its message is saved or loaded, since the deletion of any other can go unnoticed.
    private func deleteUnusedPreviews(in changed: Set<String>, savedRooms: Set<String>) async throws {
        var used: [String: Set<String>] = [:]
        for room in previews.rooms {
            if !savesMessages || (opened[room] == nil && !savedRooms.contains(room)) {
                used[room] = []
            } else if changed.contains(room), let timeline = timelines[room] {
                try await timeline.restore()
                let rows = (opened[room]?.timelines ?? [timeline]).flatMap { $0.list.rows }
                used[room] = Set(rows.flatMap { $0.entry.files ?? [] }.map(\.id))
            }
        }
        try await previews.keepOnly(used, unexpiredAt: connection.nodes.now)
    }
}

extension Account: ConnectionDelegate {
    var hasUnsent: Bool { outbox.items.contains { !$0.isRefused } }

    func didOpen(_ link: Link, hasChanges: Bool) -> ListSync {
        link.subscribe(to: "me/#")
        for state in opened.values { link.subscribe(to: state.filter) }
        let sync = ListSync(link: link, hasChanges: hasChanges, isGuest: connection.isGuest, token: list.token)
        listSync = sync
        outbox.start(on: link)
        return sync
    }

    func didGoOnline(_ link: Link, with first: ListUpdate) throws {
        let before = list.rows
        _ = try list.apply(first)
        list.sendReadMarks(in: before.keys)
        threadMarks.send()
        pushTokens.send()
        presence.subscribe(on: link)
        for room in opened.keys { update(room, withPage: false) }
        for row in list.newestFirst.prefix(savesMessages ? Self.prefetchedRooms : 0) where opened[row.room] == nil {
            guard saved.seen(in: row.room) < row.head else { continue }
            // A room without saved messages gets only the new ones, so that a return stays cheap.
            let added = first.isWhole ? Timeline.pageSize : row.n - (before[row.room]?.n ?? 0)
            timeline(of: row.room).update(newMessages: max(added, Self.leastPrefetched))
        }
        for (event, update) in held { try handle(event, update) }
        held = []
        removeExpired()
    }

    func didReceive(_ event: Event) throws {
        let update = try listSync?.receive(event)
        if connection.link == nil { held.append((event, update)) } else { try handle(event, update) }
    }

    func didDisconnect() {
        (held, listSync) = ([], nil)
        presence.disconnect()
        for timeline in timelines.values { timeline.disconnect() }
        for state in opened.values { state.disconnect() }
    }

    private func handle(_ event: Event, _ listUpdate: ListUpdate?) throws {
        defer { threadMarks.send() }
        if let listUpdate {
            for room in try list.apply(listUpdate) { didChangeRow(room) }
            return
        }
        if event.kind == "users/presence" { return presence.receive(event) }
        guard let room = event.room else { return }
        list.receive(event, in: room)
        opened[room]?.receive(event)
        switch event.kind {
        case "me/rooms": didChangeRow(room)
        case "rooms/meta": reloadIfRewritten(room, rewrites: event.json["rewrites"].int ?? 0)
        case "me/sync" where event.json["gap"] == true: update(room, withPage: true)
        case "rooms/msg", "rooms/head", "rooms/tally", "me/read", "me/threads": didChange(room)
        default: break
        }
    }

    /// The deletion of a user changes messages without an entry. It takes several steps, and a crowd spreads by 1 ms
    /// per viewer.
    private func reloadIfRewritten(_ room: String, rewrites: Int) {
        guard let state = opened[room] else { return }
        defer { state.rewrites = rewrites }
        guard state.rewrites ?? rewrites != rewrites, !state.isReloadDue else { return }
        state.isReloadDue = true
        let jitter = min(.milliseconds(state.occupancy.viewers), Self.reloadPause.mostJitter)
        _ = connection.platform.schedule(after: Self.reloadPause.least + connection.platform.random(upTo: jitter)) {
            state.isReloadDue = false
            self.update(room, withPage: true)
        }
    }

    private func didChangeRow(_ room: String) {
        let hasOtherRights = list.rows[room] == nil || timelines[room]?.refusal != nil
        if hasOtherRights { update(room, withPage: true) }
        didChange(room)
    }
}
