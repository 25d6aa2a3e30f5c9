/// Distinguishes a slow connection from a dead one (rule 7 of docs/build/clients.md).
@MainActor
final class Pulse {
    private static let idleTime = Duration.seconds(15)
    private static let longestRoundTrip = Duration.milliseconds(2500)
    /// The slowest link that keeps its connection has 16 kbit/s.
    private static let timePerByte = Duration.microseconds(500)
    /// The response to a larger request also measures the bandwidth.
    private static let smallRequest = 500

    /// A start can wait in the node's queue, so its responses get more time.
    var isStarting = true { didSet { reschedule() } }
    /// Whether a new request has reached a node while the connection was silent.
    private(set) var networkWorks = false

    private let nodes: Nodes
    private let condition: Condition
    private var heardAt: Duration
    private var busySince = Duration.zero
    private var askedAt: Duration?
    private var roundTrip = Duration.zero
    private var pendingBytes = 0
    private var hasHeard = false

    init(nodes: Nodes) {
        self.nodes = nodes
        condition = Condition(nodes.platform)
        heardAt = nodes.platform.uptime
    }

    /// The time that the unanswered requests need on the slowest link.
    var sendingTime: Duration { Self.timePerByte * pendingBytes }

    /// Whether no request and no ping waits for an answer.
    var isIdle: Bool { pendingBytes == 0 && askedAt == nil }

    private var now: Duration { nodes.platform.uptime }
    private var patience: Duration { max(.seconds(2), roundTrip * 4) }

    private var pingTime: Duration {
        if pendingBytes == 0 { return heardAt + Self.idleTime }
        let responseTime = max(patience / 2, isStarting ? .seconds(4) : .zero)
        return max(heardAt, busySince) + responseTime + sendingTime
    }

    func recordBytes() {
        if let askedAt {
            let sample = min(now - askedAt, Self.longestRoundTrip)
            roundTrip = roundTrip == .zero ? sample : (roundTrip * 3 + sample) / 4
        }
        (heardAt, askedAt, hasHeard) = (now, nil, true)
        reschedule()
    }

    func beginRequest(bytes: Int) {
        if pendingBytes == 0 {
            busySince = now
            if bytes < Self.smallRequest { askedAt = now }
        }
        pendingBytes += bytes
        reschedule()
    }

    func endRequest(bytes: Int) {
        pendingBytes -= bytes
        reschedule()
    }

    /// Causes a ping now, unless a request already tests the connection.
    func check() {
        if pendingBytes == 0 { heardAt = now - Self.idleTime }
        reschedule()
    }

    /// Returns when the connection is dead.
    func watch(ping: () -> Void) async throws {
        // A busy node refuses only after 6 s, and an opening has more round trips than a search.
        var isAlive = try await hears(within: .seconds(7), lastChance: .seconds(23)) { $0 * 2 }
        while isAlive {
            while case let due = pingTime, due > now {
                try await condition.wait(atMost: due - now) { self.pingTime < due }
            }
            (hasHeard, askedAt) = (false, now)
            ping()
            let lastChance = Duration.seconds(nodes.uploads > 0 ? 60 : 10)
            isAlive = try await hears(within: patience, lastChance: lastChance) { _ in .milliseconds(500) }
        }
    }

    private func reschedule() { condition.notify() }

    /// Waits for bytes, and then also searches for a node. `grace` turns the time of that search into a last wait.
    private func hears(within time: Duration, lastChance: Duration, grace: (Duration) -> Duration) async throws -> Bool
    {
        if try await condition.wait(atMost: time, until: { self.hasHeard }) { return true }
        let began = now
        var hasFoundNode = false
        let search = Task {
            try await nodes.search()
            hasFoundNode = true
            condition.notify()
        }
        defer { search.cancel() }
        try await condition.wait(atMost: lastChance) { self.hasHeard || hasFoundNode }
        if hasFoundNode { try await condition.wait(atMost: grace(now - began)) { self.hasHeard } }
        networkWorks = hasFoundNode && !hasHeard
        return hasHeard
    }
}
