import Foundation

/// The clocks and the network of a chat. Tests replace them.
@MainActor
protocol Platform: AnyObject, Sendable {
    /// The device's time, in milliseconds since 1970.
    var now: Int { get }
    /// The time of a clock that nobody sets, and that runs on while the device sleeps.
    var uptime: Duration { get }

    func random(upTo limit: Duration) -> Duration
    func schedule(after delay: Duration, _ action: @escaping @MainActor () -> Void) -> ScheduledAction
    func send(_ request: HTTPRequest) async throws -> HTTPResponse
    func openSocket(to node: String, onEvent: @escaping @MainActor (SocketEvent) -> Void) throws -> any Socket
}

struct ScheduledAction {
    let cancel: @MainActor () -> Void
}

struct HTTPRequest {
    var method = "GET"
    var url: String
    var token: String?
    var body: Data?

    /// The SDK uses PUT only for the bytes of files.
    var isUpload: Bool { method == "PUT" }
}

struct HTTPResponse {
    var status: Int
    var body: Data
    var retryAfter: Int?
}

@MainActor
protocol Socket {
    func send(_ packet: ClientPacket)
    /// Closes at once. To end in good order, send a DISCONNECT instead, after which the socket closes itself.
    func abort()
}

enum SocketEvent {
    /// Bytes have arrived. They may complete no packet.
    case received([ServerPacket])
    case closed(ChatError)
}

extension Platform {
    func sleep(for duration: Duration) async throws {
        try await Condition(self).wait(atMost: duration) { false }
    }

    /// Throws after the limit, even if the operation ignores its cancellation. A task group would wait for it.
    func withTimeout<Value: Sendable>(
        _ limit: Duration, or failure: ChatError, _ operation: @escaping @MainActor () async throws -> Value
    ) async throws -> Value {
        let result = Promise<Value>()
        let timer = schedule(after: limit) { result.reject(failure) }
        let task = Task {
            do { result.resolve(try await operation()) } catch { result.reject(error) }
        }
        defer {
            timer.cancel()
            task.cancel()
        }
        return try await result.value
    }
}
