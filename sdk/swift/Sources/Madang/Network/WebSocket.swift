import Foundation

#if canImport(FoundationNetworking)
    import FoundationNetworking
#endif

/// Carries MQTT packets over a WebSocket of `URLSession`.
final class WebSocket: Socket {
    private static let largestMessage = 16 * 1024

    private let task: URLSessionWebSocketTask
    private var onEvent: (@MainActor (SocketEvent) -> Void)?
    private var decoder = PacketDecoder()
    private var unsent: [UInt8] = []
    private var isWriting = false
    private var closesAfterWriting = false

    init(task: URLSessionWebSocketTask, onEvent: @escaping @MainActor (SocketEvent) -> Void) {
        self.task = task
        self.onEvent = onEvent
        task.resume()
        Task { await read() }
    }

    func send(_ packet: ClientPacket) {
        unsent += packet.bytes
        if packet == .disconnect { closesAfterWriting = true }
        guard !isWriting else { return }
        isWriting = true
        Task { await write() }
    }

    func abort() { task.cancel(with: .normalClosure, reason: nil) }

    /// Sends one message at a time, because concurrent calls of `send` have no order.
    private func write() async {
        do {
            while !unsent.isEmpty {
                let part = Data(unsent.prefix(Self.largestMessage))
                unsent.removeFirst(part.count)
                try await task.send(.data(part))
            }
            isWriting = false
            if closesAfterWriting { end(.offline("the chat has disconnected")) }
        } catch {
            abort()
        }
    }

    private func read() async {
        do {
            while true { try deliver(await task.receive()) }
        } catch let error as ChatError {
            end(error)
        } catch {
            #if canImport(FoundationNetworking)
                // On Linux, receive withholds the messages just before a close, such as a CONNACK with a refusal.
                let withheld = Mirror(reflecting: task).descendant("receiveBuffer")
                try? (withheld as? [URLSessionWebSocketTask.Message])?.forEach(deliver)
            #endif
            let refusal = task.response?.retryAfter.map { ChatError.busy("it has refused the WebSocket", seconds: $0) }
            end(refusal ?? .offline(error.localizedDescription))
        }
    }

    private func deliver(_ message: URLSessionWebSocketTask.Message) throws {
        if case .data(let bytes) = message { onEvent?(.received(try decoder.decode(bytes))) }
    }

    private func end(_ reason: ChatError) {
        abort()
        onEvent?(.closed(reason))
        onEvent = nil
    }
}
