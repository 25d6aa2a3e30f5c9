import Foundation

/// One MQTT connection with a clean session, and the tasks that end with it.
@MainActor
final class Link {
    /// A node waits 30 s for its quorum.
    private static let replyTime = Duration.seconds(45)
    private static let longestIdleJitterMs = 15_000

    private struct Request {
        let topic: String
        let payload: Data
        var cid: String?
        let onResponse: (Result<Int, ChatError>) -> Void
    }

    private struct Reply<Result: Decodable>: Decodable {
        let result: Result
    }

    private struct ReplyHeader: Decodable {
        let id: Int
        let error: API.Problem?
    }

    let url: String
    let pulse: Pulse
    var onEvent: ((Event) throws -> Void)?
    var closesWhenIdle = false {
        didSet {
            isClosing = false
            closeIfIdle()
        }
    }
    /// Whether a pause has found the link idle, and waits only for the work that `onClosing` has started.
    private(set) var isClosing = false
    var onClosing: () -> Void = {}
    /// Has the addresses at which the chat should continue.
    var referral: [String] = []
    /// Has the reason for the end, or `nil` after a planned one.
    private(set) var failure: (any Error)?
    /// The node's `reconnect_jitter` if the node or the network closed the link while no answer was due; otherwise 0.
    private(set) var idleJitter = Duration.zero

    private let namespace: String
    private let platform: any Platform
    private let tasks = TaskSet()
    private let condition: Condition
    private var socket: (any Socket)?
    private var connack: (reason: Int, properties: Properties)?
    private var filters: Set<String> = []
    private var queued: [Request] = []
    private var inFlight: [Int: Request] = [:]
    private var replies: [Int: Promise<Data>] = [:]
    private var lastPacketID = 0
    private var lastCallID = 0
    private var holds = 0
    private var hasSent = false

    init(to url: String, namespace: String, nodes: Nodes) {
        self.url = url
        self.namespace = namespace
        platform = nodes.platform
        pulse = Pulse(nodes: nodes)
        condition = Condition(platform)
    }

    var isClosed: Bool { tasks.isCancelled }

    private var limits: Properties { connack?.properties ?? Properties() }
    private var closedError: ChatError {
        if let error = failure as? ChatError, error.isTemporary { error } else { .offline("the connection has ended") }
    }

    // MARK: - Lifetime

    func open(token: String) async throws -> (reason: Int, properties: Properties) {
        socket = try platform.openSocket(to: url) { self.handle($0) }
        send(.connect(clientID: UUID().uuidString, token: token))
        run { [self] in
            try await pulse.watch { send(.ping) }
            throw ChatError.offline("the connection is silent")
        }
        try await condition.wait { self.connack != nil || self.isClosed }
        guard let connack else { throw closedError }
        run(keepAlive)
        return connack
    }

    func close(because reason: (any Error)? = nil) {
        guard !isClosed else { return }
        tasks.cancel()
        (failure, onEvent) = (reason, nil)
        if reason == nil && connack?.reason == 0 { socket?.send(.disconnect) } else { socket?.abort() }
        for request in queued + inFlight.values { request.onResponse(.failure(closedError)) }
        for reply in replies.values { reply.reject(closedError) }
        condition.notify()
    }

    /// After a planned end, it also waits until the DISCONNECT is written, since iOS may then suspend the app.
    func waitUntilClosed() async throws {
        try await condition.wait { self.isClosed }
        if failure == nil { try await condition.wait(atMost: .seconds(2)) { self.socket == nil } }
    }

    /// Starts a task that ends with the connection. Its failure closes the connection, so the next one starts afresh.
    func run(_ operation: @escaping @MainActor () async throws -> Void) {
        tasks.add {
            do { try await operation() } catch { self.close(because: error) }
        }
    }

    /// Makes a pause wait until the matching `release`.
    func hold() { holds += 1 }

    /// Makes a pause wait for an operation, but only during the first `limit` of that operation.
    func holding(atMost limit: Duration, _ operation: @MainActor () async throws -> Void) async rethrows {
        var isHeld = true
        hold()
        let timer = platform.schedule(after: limit) {
            isHeld = false
            self.release()
        }
        defer {
            timer.cancel()
            if isHeld { release() }
        }
        try await operation()
    }

    func release() {
        holds -= 1
        closeIfIdle()
    }

    /// Decides in a new task, so that tasks which have just been started can take their holds first.
    private func closeIfIdle() {
        if closesWhenIdle { run { [self] in if closesWhenIdle && holds == 0 { finish() } } }
    }

    private func finish() {
        if isClosing { return close() }
        isClosing = true
        onClosing()
        hold()  // The new tasks take their own holds first.
        run { [self] in release() }
    }

    /// The node also needs packets from a client that only receives.
    private func keepAlive() async throws {
        while limits.keepAliveSeconds > 0 {
            hasSent = false
            try await platform.sleep(for: .seconds(limits.keepAliveSeconds) / 3)
            if !hasSent { send(.ping) }
        }
    }

    // MARK: - Sending

    func subscribe(to filter: String, since token: String? = nil) {
        guard filters.insert(filter).inserted else { return }
        send(.subscribe(id: nextPacketID(), filter: "\(token.map { "$since/\($0)/" } ?? "")\(namespace)/\(filter)"))
    }

    func unsubscribe(from filter: String) {
        if filters.remove(filter) != nil { send(.unsubscribe(id: nextPacketID(), filter: "\(namespace)/\(filter)")) }
    }

    /// Publishes at QoS 0.
    func notify(_ topic: String, _ payload: String) {
        send(.publish(id: nil, topic: "\(namespace)/\(topic)", payload: Data(payload.utf8)))
    }

    /// Publishes an entry at QoS 1, and returns its seq.
    func publish(_ topic: String, payload: Data, cid: String?) async throws -> Int {
        let seq = Promise<Int>()
        let request = Request(topic: "\(namespace)/\(topic)", payload: payload, cid: cid) {
            do { seq.resolve(try $0.get()) } catch { seq.reject(error) }
        }
        return try await exchange(request, for: seq)
    }

    func call<Result>(_ call: Call<Result>) async throws -> Result {
        lastCallID += 1
        let (id, reply) = (lastCallID, Promise<Data>())
        let payload = try (["id": id, "params": call.params] as Fields).encoded()
        let overdue = platform.schedule(after: Self.replyTime + pulse.sendingTime) {
            self.run {
                // Until a later call has its reply, the missing one may be on a slow way.
                _ = try await self.call(.whoami())
                reply.reject(ChatError.offline("the call has no reply"))
            }
        }
        replies[id] = reply
        defer {
            overdue.cancel()
            replies[id] = nil
        }
        let request = Request(topic: "\(namespace)/me/rpc/\(call.name)", payload: payload) {
            if case .failure(let error) = $0 { reply.reject(error) }
        }
        return try await exchange(request, for: reply).decoded(as: Reply<Result>.self).result
    }

    private func exchange<Value>(_ request: Request, for response: Promise<Value>) async throws -> Value {
        let (size, longestHeader) = (request.payload.count + request.topic.utf8.count, 10)
        if isClosed { throw closedError }
        if size + longestHeader > limits.maximumPacketSize {
            throw ChatError(.tooLarge, status: 413, "This is too large for one packet; upload it as a file.")
        }
        hold()
        pulse.beginRequest(bytes: size)
        defer {
            pulse.endRequest(bytes: size)
            release()
        }
        queued.append(request)
        sendQueued()
        return try await response.value
    }

    private func sendQueued() {
        while !queued.isEmpty && inFlight.count < min(limits.receiveMaximum, 1000) {
            let (id, request) = (nextPacketID(), queued.removeFirst())
            inFlight[id] = request
            send(.publish(id: id, topic: request.topic, payload: request.payload))
        }
    }

    private func nextPacketID() -> Int {
        repeat { lastPacketID = lastPacketID % Int(UInt16.max) + 1 } while inFlight[lastPacketID] != nil
        return lastPacketID
    }

    private func send(_ packet: ClientPacket) {
        hasSent = true
        if !isClosed { socket?.send(packet) }
    }

    // MARK: - Receiving

    private func handle(_ event: SocketEvent) {
        switch event {
        case .received(let packets):
            pulse.recordBytes()
            do {
                for packet in packets where !isClosed { try handle(packet) }
            } catch {
                close(because: error)
            }
        case .closed(let reason):
            socket = nil
            recordLoss()
            close(because: reason)
        }
        condition.notify()
    }

    private func recordLoss() {
        guard !isClosed, pulse.isIdle, let ms = limits.user["reconnect_jitter"].flatMap({ Int($0) }) else { return }
        idleJitter = .milliseconds(min(max(ms, 0), Self.longestIdleJitterMs))
    }

    private func handle(_ packet: ServerPacket) throws {
        switch packet {
        case .connack(let reason, let properties): connack = (reason, properties)
        case .publish(let id, let topic, let payload):
            if let id { send(.puback(id: id)) }
            if let event = Event(topic: topic, payload: payload) { try handle(event) }
        case .puback(let id, let reason, let properties):
            let seq = properties.user["seq"].flatMap { Int($0) } ?? 0
            let isStored = reason < ReasonCode.firstError
            inFlight.removeValue(forKey: id)?.onResponse(isStored ? .success(seq) : .failure(.init(reason, properties)))
            sendQueued()
        case .disconnect(let reason, let properties):
            if reason == ReasonCode.useAnotherServer { referral = Nodes.addresses(in: properties.serverReference) }
            recordLoss()
            throw ChatError(reason, properties)
        case .other: break
        }
    }

    private func handle(_ event: Event) throws {
        switch event.kind {
        case "me/reply":
            guard let header: ReplyHeader = event.decoded(), let reply = replies[header.id] else { return }
            if let problem = header.error { reply.reject(ChatError(problem: problem)) }
            reply.resolve(event.payload)
        case "me/ack": request(for: event.json)?.onResponse(.success(event.json["seq"].int ?? 0))
        case "me/error":
            guard let request = request(for: event.json), let problem: API.Problem = event.decoded() else {
                fallthrough
            }
            request.onResponse(.failure(ChatError(problem: problem)))
        default: try onEvent?(event)
        }
    }

    /// Finds the request that an event explains. Such an event comes before the PUBACK.
    private func request(for event: JSON) -> Request? {
        if let cid = event["cid"].string { return inFlight.values.first { $0.cid == cid } }
        return inFlight[event["mid"].int ?? 0].flatMap { $0.topic == event["topic"].string ? $0 : nil }
    }
}

extension ChatError {
    /// Makes the temporary error for a reason code of MQTT.
    init(_ reason: Int, _ properties: Properties) {
        let text = properties.reasonString ?? "its reason code is 0x\(String(reason, radix: 16, uppercase: true))"
        self = ReasonCode.busy.contains(reason) ? .busy(text) : .offline(text)
    }
}
