/// Lets uploads wait until the node has a free slot for the user (`limits.uploads_per_user`).
@MainActor
final class UploadSlots {
    private let platform: any Platform
    private let condition: Condition
    private var isRetrying = false
    private var released = 0

    init(_ platform: any Platform) { (self.platform, condition) = (platform, Condition(platform)) }

    /// Returns the result of `begin` once the node has accepted it. Refused uploads retry one at a time.
    func take(_ begin: @MainActor () async throws -> API.FileProgress) async throws -> API.FileProgress {
        var backoff = Backoff(from: .milliseconds(500), to: .seconds(8))
        var hasTurn = false
        defer {
            if hasTurn { isRetrying = false }
            condition.notify()
        }
        while true {
            let before = released
            do {
                return try await begin()
            } catch let error as ChatError where error.code == .rateLimited {
                while !hasTurn && isRetrying { try await condition.wait { !self.isRetrying } }
                (hasTurn, isRetrying) = (true, true)
                // Another device may hold the slots, and only a retry shows that it has finished.
                let pause = backoff.nextPause(after: error, on: platform)
                try await condition.wait(atMost: pause) { self.released != before }
            }
        }
    }

    func release() {
        released += 1
        condition.notify()
    }
}
