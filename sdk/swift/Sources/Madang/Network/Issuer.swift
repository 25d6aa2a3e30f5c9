/// Returns a valid token of your own issuer, for the user who is logged in to your app.
public typealias TokenProvider = @MainActor () async throws -> String

/// Calls the app's token callback, which may be slow or may never return.
@MainActor
final class Issuer {
    private static let roundTime = Duration.seconds(30)
    private static let rounds = 4

    @MainActor
    private final class Calls {
        var running = 0
        var token: String?
        var failure: (any Error)?

        var areOver: Bool { token != nil || running == 0 }
    }

    private let callback: TokenProvider?
    private let progress: Condition
    /// Number of logins and logouts in progress.
    private var userChanges = 0

    init(_ callback: TokenProvider?, platform: any Platform) {
        (self.callback, progress) = (callback, Condition(platform))
    }

    var exists: Bool { callback != nil }

    /// Runs a login or logout in the queue. A callback of other work then delays it for at most one round.
    func changeUser(in queue: SerialQueue, _ change: @MainActor () async throws -> Void) async rethrows {
        userChanges += 1
        defer { userChanges -= 1 }
        progress.notify()
        try await queue.run(change)
    }

    /// Returns the first token that arrives. Each round calls the callback again, and earlier calls stay valid.
    ///
    /// A login calls it only once, because the callback may be showing a dialog.
    func token(isForLogin: Bool = false) async throws -> String {
        guard let callback else {
            throw ChatError(.unauthenticated, status: 401, "Log in with a password, or give the chat an issuer.")
        }
        let (calls, tasks) = (Calls(), TaskSet())
        defer { tasks.cancel() }
        let isInTheWay = { self.userChanges > (isForLogin ? 1 : 0) }
        for round in 0..<Self.rounds {
            if round == 0 || !isForLogin {
                calls.running += 1
                tasks.add { await self.ask(callback, for: calls) }
            }
            try await progress.wait(atMost: Self.roundTime) { calls.areOver || (round > 0 && isInTheWay()) }
            if calls.areOver || isInTheWay() { break }
        }
        if let token = calls.token { return token }
        throw calls.failure ?? ChatError.offline("the token callback has not returned")
    }

    private func ask(_ callback: TokenProvider, for calls: Calls) async {
        do {
            let issued = try await callback()
            calls.token = calls.token ?? issued
        } catch {
            calls.failure = error
        }
        calls.running -= 1
        progress.notify()
    }
}
