import Foundation

#if canImport(FoundationNetworking)
    import FoundationNetworking
#endif

/// The real clocks, and the network of `URLSession`.
final class SystemPlatform: Platform {
    /// A redirect would take a password or a token to another address.
    private final class RedirectRefuser: NSObject, URLSessionTaskDelegate {
        func urlSession(
            _ session: URLSession, task: URLSessionTask, willPerformHTTPRedirection response: HTTPURLResponse,
            newRequest request: URLRequest, completionHandler: @escaping @Sendable (URLRequest?) -> Void
        ) {
            completionHandler(nil)
        }
    }

    private static let session = {
        let configuration = URLSessionConfiguration.ephemeral
        configuration.urlCache = nil
        configuration.httpMaximumConnectionsPerHost = 1000  // Dead connections must not hold back a new one.
        return URLSession(configuration: configuration, delegate: RedirectRefuser(), delegateQueue: nil)
    }()

    private let start = ContinuousClock.now
    private var canReuseConnection = false

    var now: Int { Int(Date().timeIntervalSince1970 * 1000) }
    var uptime: Duration { start.duration(to: .now) }

    func random(upTo limit: Duration) -> Duration { limit * Double.random(in: 0...1) }

    func schedule(after delay: Duration, _ action: @escaping @MainActor () -> Void) -> ScheduledAction {
        // A cancelled Task.sleep keeps its memory until its deadline, while a cancelled timer frees it at once.
        let timer = DispatchSource.makeTimerSource(queue: .main)
        timer.setEventHandler {
            timer.cancel()
            MainActor.assumeIsolated(action)
        }
        timer.schedule(deadline: .now() + delay / .seconds(1))
        timer.activate()
        return ScheduledAction { timer.cancel() }
    }

    func send(_ request: HTTPRequest) async throws -> HTTPResponse {
        var sent = try Self.request(to: request.url)
        sent.httpMethod = request.method
        sent.httpBody = request.body
        sent.setValue("application/\(request.isUpload ? "octet-stream" : "json")", forHTTPHeaderField: "Content-Type")
        sent.setValue(request.token.map { "Bearer \($0)" }, forHTTPHeaderField: "Authorization")
        #if canImport(FoundationNetworking)
            sent.setValue("close", forHTTPHeaderField: "Connection")  // On Linux, flush keeps the connections.
        #endif
        // An idle connection may have died unnoticed, so only the parts of an upload share one.
        if !request.isUpload || !canReuseConnection {
            await withCheckedContinuation { flushed in Self.session.flush { flushed.resume() } }
        }
        canReuseConnection = false
        do {
            let (body, response) = try await Self.session.data(for: sent)
            canReuseConnection = request.isUpload
            let status = (response as? HTTPURLResponse)?.statusCode ?? 0
            return HTTPResponse(status: status, body: body, retryAfter: response.retryAfter)
        } catch {
            try Task.checkCancellation()
            throw ChatError.offline(error.localizedDescription)
        }
    }

    func openSocket(to node: String, onEvent: @escaping @MainActor (SocketEvent) -> Void) throws -> any Socket {
        // URLSession reports only whole messages. Small ones show that a slow link works.
        var request = try Self.request(to: "ws\(node.dropFirst("http".count))/mqtt?part=2048")
        request.setValue("mqtt", forHTTPHeaderField: "Sec-WebSocket-Protocol")
        #if canImport(FoundationNetworking)
            request.setValue("Upgrade", forHTTPHeaderField: "Connection")
        #endif
        return WebSocket(task: Self.session.webSocketTask(with: request), onEvent: onEvent)
    }

    private static func request(to address: String) throws -> URLRequest {
        guard let url = URL(string: address) else { throw ChatError.offline("\(address) is no address") }
        return URLRequest(url: url)
    }
}

extension URLResponse {
    var retryAfter: Int? { (self as? HTTPURLResponse)?.value(forHTTPHeaderField: "Retry-After").flatMap { Int($0) } }
}
