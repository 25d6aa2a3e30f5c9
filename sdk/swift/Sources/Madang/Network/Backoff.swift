/// Spaces the attempts to connect (rule 6 of docs/build/clients.md).
@MainActor
struct Backoff {
    private let first: Duration
    private let longest: Duration
    private var range: Duration

    init(from first: Duration, to longest: Duration) {
        (self.first, self.longest, range) = (first, longest, first)
    }

    mutating func reset() { range = first }

    /// Returns the time that a busy node has named, plus a random time whose range doubles with each call.
    mutating func nextPause(
        after error: (any Error)? = nil, idleJitter: Duration = .zero, on platform: any Platform
    ) -> Duration {
        let named = min(max((error as? ChatError)?.retryAfter ?? .zero, .zero), .seconds(300))
        defer { range = min(range * 2, longest) }
        return named + platform.random(upTo: max(named > .zero ? named : idleJitter, range))
    }
}
