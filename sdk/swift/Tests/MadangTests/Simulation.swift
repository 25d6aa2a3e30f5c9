import Foundation

@testable import Madang

let testdata = URL(fileURLWithPath: #filePath).appendingPathComponent("../../../../../testdata").standardized

func readJSON(_ path: String) throws -> JSON { try Data(contentsOf: testdata.appendingPathComponent(path)).decoded() }
func json(_ value: some Encodable) -> JSON { try! JSON(encoding: value) }
func object(_ fields: Fields) -> JSON { json(fields) }

/// Moves all jobs of the global executor to the main thread, through a hook of Swift's runtime. Tasks of the main actor
/// also pass through that executor, and on a busy machine its threads would still be waiting when `settle` returns.
private let runJobsOnMainThread: Void = {
    typealias Hook = @convention(thin) (UnownedJob, @convention(thin) (UnownedJob) -> Void) -> Void
    let hook = dlsym(dlopen(nil, RTLD_NOW), "swift_task_enqueueGlobal_hook")!.assumingMemoryBound(to: Hook?.self)
    hook.pointee = { job, _ in MainActor.shared.enqueue(job) }
}()

/// Lets all tasks run until they wait. They all run on the main thread, so this needs no real time.
@MainActor
func settle() async {
    for _ in 0..<40 {
        await withCheckedContinuation { turn in Task { turn.resume() } }
    }
}

@MainActor
final class FakeSocket: Socket {
    let url: String
    let openedAt: Duration
    let onEvent: @MainActor (SocketEvent) -> Void
    var onPacket: (ClientPacket) -> Void = { _ in }
    var onAbort = {}
    var isDead = false

    init(url: String, openedAt: Duration, onEvent: @escaping @MainActor (SocketEvent) -> Void) {
        (self.url, self.openedAt, self.onEvent) = (url, openedAt, onEvent)
    }

    func send(_ packet: ClientPacket) {
        guard !isDead else { return }
        onPacket(packet)
        if packet == .disconnect { drop() }
    }

    func abort() {
        if !isDead { onAbort() }
        isDead = true
    }

    func deliver(_ packets: ServerPacket...) {
        if !isDead { Task { onEvent(.received(packets)) } }
    }

    func publish(_ topic: String, _ payload: JSON) {
        deliver(
            .publish(id: nil, topic: topic, payload: try! payload.string.map { Data($0.utf8) } ?? payload.encoded()))
    }

    func drop() {
        isDead = true
        Task { onEvent(.closed(.offline("dropped"))) }
    }
}

/// One run of an app, in simulated time. An app is killed by no longer advancing its clock.
@MainActor
final class FakePlatform: Platform {
    var startedAt = 1_800_000_000_000
    var uptime = Duration.zero
    var sockets: [FakeSocket] = []
    var onRequest: @MainActor (HTTPRequest) async throws -> HTTPResponse = { _ in throw ChatError.offline("no node") }
    var onSocket: (FakeSocket) -> Void = { _ in }
    private var timers: [Int: (due: Duration, action: @MainActor () -> Void)] = [:]
    private var lastID = 0

    init() { _ = runJobsOnMainThread }

    var now: Int { startedAt + Int((uptime / .milliseconds(1)).rounded()) }

    func random(upTo limit: Duration) -> Duration { limit }
    func send(_ request: HTTPRequest) async throws -> HTTPResponse { try await onRequest(request) }

    func schedule(after delay: Duration, _ action: @escaping @MainActor () -> Void) -> ScheduledAction {
        lastID += 1
        timers[lastID] = (uptime + delay, action)
        return ScheduledAction { [id = lastID] in self.timers[id] = nil }
    }

    func openSocket(to node: String, onEvent: @escaping @MainActor (SocketEvent) -> Void) -> any Socket {
        let socket = FakeSocket(url: node, openedAt: uptime, onEvent: onEvent)
        sockets.append(socket)
        onSocket(socket)
        return socket
    }

    func advance(by duration: Duration) async {
        let end = uptime + duration
        await settle()
        while let (id, timer) = timers.min(by: { ($0.value.due, $0.key) < ($1.value.due, $1.key) }), timer.due <= end {
            (timers[id], uptime) = (nil, timer.due)
            timer.action()
            await settle()
        }
        uptime = end
    }
}

@MainActor
final class FailingStore: Store {
    var values: [String: Data] = [:]
    var changesLeft = Int.max
    var isLocked = false

    func contains(_ text: String) -> Bool {
        values.values.contains { String(decoding: $0, as: UTF8.self).contains(text) }
    }
    func keys() -> [String] { Array(values.keys) }
    func write(_ value: Data, to key: String) throws { try set(key, value) }
    func delete(_ key: String) throws { try set(key, nil) }

    func read(_ key: String) throws -> Data? {
        if isLocked { throw POSIXError(.EPERM) }
        return values[key]
    }

    private func set(_ key: String, _ value: Data?) throws {
        if changesLeft == 0 { throw POSIXError(.ENOSPC) }
        changesLeft -= 1
        values[key] = value
    }
}
