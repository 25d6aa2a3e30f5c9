import Observation

@MainActor
protocol ConnectionDelegate: AnyObject, Sendable {
    var hasUnsent: Bool { get }

    /// Subscribes, and starts the outbox.
    func didOpen(_ link: Link, hasChanges: Bool) -> ListSync
    func didGoOnline(_ link: Link, with first: ListUpdate) throws
    func didReceive(_ event: Event) throws
    func didDisconnect()
}

/// Keeps one user connected (rules 2, 3 and 5 to 8 of docs/build/clients.md).
@MainActor @Observable
final class Connection {
    /// An app that sends in a loop causes at most one attempt in this time.
    private static let hurriedPause = Duration.seconds(5)
    private static let firstOpeningTime = Duration.seconds(7)

    /// Has the connection while the chat is online.
    private(set) var link: Link?
    private(set) var isBusy = false
    private(set) var isBehind = false
    private(set) var isPaused = true
    private(set) var user: String
    var lastError: (any Error)?
    /// Why the newest connection lacks a subscription. It remains `lastError` when that connection goes online.
    @ObservationIgnored private var filterError: ChatError?

    let login: Login
    let isGuest: Bool
    let nodes: Nodes
    let platform: any Platform
    let uploadSlots: UploadSlots
    private let namespace: String
    private let condition: Condition
    @ObservationIgnored private var connectedToken = ""
    @ObservationIgnored private var backoff = Backoff(from: .milliseconds(500), to: .seconds(30))
    @ObservationIgnored private var failoverBackoff = Backoff(from: .seconds(3), to: .seconds(30))
    @ObservationIgnored private var searchedAt = Duration.zero
    @ObservationIgnored private var openingTime = firstOpeningTime
    @ObservationIgnored private var referrers: Set<String> = []
    /// The range of the pause after an idle chat has lost its connection; otherwise 0.
    @ObservationIgnored private var idleJitter = Duration.zero
    @ObservationIgnored private var isHurried = false
    @ObservationIgnored private var skipsPause = false
    @ObservationIgnored private var isAttempting = false
    @ObservationIgnored private var hasEnded = false
    @ObservationIgnored private var newestLink: Link?

    init(login: Login, owner: Owner) {
        self.login = login
        namespace = owner.namespace
        user = owner.user
        isGuest = owner.isGuest
        nodes = login.http.nodes
        platform = nodes.platform
        condition = Condition(platform)
        uploadSlots = UploadSlots(platform)
    }

    // MARK: - Requests of the app

    func setPaused(_ pauses: Bool) {
        isPaused = pauses
        skipsPause = !pauses && link?.isClosed != false
        link?.closesWhenIdle = pauses
        if !pauses { link?.pulse.check() }
        condition.notify()
    }

    /// Shortens the back-off after an action of the user.
    func hurry() {
        isHurried = link?.isClosed != false
        condition.notify()
    }

    func end() {
        hasEnded = true
        newestLink?.close()
        condition.notify()
    }

    /// Gives up before iOS ends an app's time in the background.
    func waitUntilPaused() async throws {
        try await condition.wait(atMost: .seconds(20)) { !self.isPaused || !self.isAttempting }
    }

    /// Waits only a while for a connection, so that a screen can show the failure.
    func online() async throws -> Link {
        hurry()
        try await condition.wait(atMost: .seconds(15)) { [self] in link?.isClosed == false || isPaused || hasEnded }
        if hasEnded { throw ChatError.loggedOut }
        guard let link else { throw ChatError.offline(isPaused ? "the chat is paused" : "there is no connection") }
        return link
    }

    /// Makes an HTTP request as the user. Only the node knows whether a token is valid, so a refusal renews it once.
    func authorized<Value: Sendable>(_ request: @MainActor (String) async throws -> Value) async throws -> Value {
        let first = try await token()
        do {
            return try await request(first)
        } catch let error as ChatError where error.problem.status == 401 {
            return try await request(token(replacing: first))
        }
    }

    private func token(replacing refused: String? = nil) async throws -> String {
        let token = hasEnded ? nil : try await login.token(replacing: refused)
        guard let token, !hasEnded else { throw ChatError.loggedOut }  // The login may be the next user's.
        return token
    }

    // MARK: - Attempts

    /// Connects again and again. It throws when the login has ended, or the address leads to another cluster.
    func run(_ delegate: any ConnectionDelegate) async throws {
        while true {
            try await condition.wait { !self.isPaused }
            (isHurried, skipsPause, idleJitter) = (false, false, .zero)
            do {
                try await login.checkCluster()
                try await connect(delegate)
            } catch {
                try Task.checkCancellation()
                if (error as? ChatError)?.endsLogin == true { throw error }
                lastError = error
                try await backOff(after: error)
            }
        }
    }

    private func backOff(after error: any Error) async throws {
        let pause = backoff.nextPause(after: error, idleJitter: idleJitter, on: platform)
        isBusy = (error as? ChatError)?.retryAfter != nil
        if isBusy { return try await platform.sleep(for: pause) }
        let shortest = idleJitter > .zero ? .zero : min(pause, Self.hurriedPause)
        if shortest > .zero { try await condition.wait(atMost: shortest) { self.skipsPause } }
        guard pause > shortest else { return }
        try await condition.wait(atMost: pause - shortest) { self.skipsPause || self.isHurried }
    }

    /// Serves one connection, and returns after its planned end.
    private func connect(_ delegate: any ConnectionDelegate) async throws {
        isAttempting = true
        defer {
            newestLink?.close(because: ChatError.offline("the attempt has ended"))
            nodes.prefer(newestLink?.referral ?? [])
            (link, newestLink, isBehind, isAttempting) = (nil, nil, false, false)
            delegate.didDisconnect()
            condition.notify()
        }
        let (next, hasChanges) = try await openUnlessResumed()
        filterError = nil
        next.onEvent = { [self] event in
            handle(event, on: next)
            try delegate.didReceive(event)
        }
        let listSync = delegate.didOpen(next, hasChanges: hasChanges)
        next.run { try await self.leaveNodeThatIsBehind(next) }
        next.run { [self] in
            let (id, first) = try await listSync.load()
            user = id
            (link, isBusy, skipsPause, isHurried, referrers) = (next, false, false, false, [])
            lastError = filterError
            next.pulse.isStarting = false
            try delegate.didGoOnline(next, with: first)
            next.closesWhenIdle = isPaused
            condition.notify()
            try await refreshAddresses()
        }
        try await next.waitUntilClosed()
        if link != nil && !delegate.hasUnsent { idleJitter = next.idleJitter }
        try recordEnd(of: next)
    }

    private func recordEnd(of ended: Link) throws {
        if link == nil {
            nodes.recordFailure(at: ended.url)
        } else {
            if ended.pulse.networkWorks { skipsPause = true }
            nodes.isDoubtful = ended.failure == nil ? !nodes.isAtGivenAddress : !ended.pulse.networkWorks
            // The SDK's own work would fail again, for example on a full disk.
            if ended.failure.map({ ChatError.Code.offline ~= $0 }) != false { backoff.reset() }
        }
        // Only the next CONNECT shows whether the login has ended.
        if let error = ended.failure as? ChatError, error.endsLogin { throw ChatError.offline(error.description) }
        if let error = ended.failure { throw error }
    }

    /// A resume ends a slow opening, which may wait on a network that has gone.
    private func openUnlessResumed() async throws -> (Link, hasChanges: Bool) {
        let (tasks, result) = (TaskSet(), Promise<(Link, hasChanges: Bool)>())
        defer { tasks.cancel() }
        tasks.add {
            do { result.resolve(try await self.open()) } catch { result.reject(error) }
        }
        tasks.add { [self] in
            try? await platform.sleep(for: openingTime)
            guard (try? await condition.wait { self.skipsPause }) == true else { return }
            openingTime *= 2  // Frequent resumes must not starve a slow link.
            nodes.recordFailure(at: nodes.url)
            result.reject(ChatError.offline("the network has changed"))
        }
        return try await result.value
    }

    private func open(replacing refused: String? = nil) async throws -> (Link, hasChanges: Bool) {
        let token = try await token(replacing: refused)
        try await nodes.searchIfDoubtful()
        try Task.checkCancellation()
        try login.http.checkLineage()
        let next = Link(to: nodes.url, namespace: namespace, nodes: nodes)
        (newestLink, connectedToken) = (next, token)
        do {
            let (reason, properties) = try await next.open(token: token)
            if ReasonCode.refusedLogin.contains(reason) && refused == nil {
                next.close()
                return try await open(replacing: token)
            }
            guard reason == 0 else { throw refusal(reason, properties, on: next) }
            guard nodes.accept(lineage: properties.user["lineage"] ?? "", at: next.url) else {
                throw ChatError.otherCluster
            }
            try login.http.checkLineage()
            if let time = properties.user["time"].flatMap({ Int($0) }) { nodes.now = time }
            nodes.recordSuccess(at: next.url)
            openingTime = Self.firstOpeningTime
            return (next, properties.user["changes"] == "on")
        } catch let error as ChatError where error.code != .suspended {
            nodes.recordFailure(at: next.url)
            throw error
        }
    }

    private func refusal(_ reason: Int, _ properties: Properties, on refused: Link) -> ChatError {
        let others = Nodes.addresses(in: properties.serverReference)
        if ReasonCode.refusedLogin.contains(reason) {
            let title = properties.reasonString ?? "The broker has refused the token; log in again."
            return ChatError(.unauthenticated, status: 401, title)
        }
        if properties.user["code"] == "suspended" {
            return ChatError(.suspended, status: 503, properties.reasonString ?? "")
        }
        if reason == ReasonCode.serverMoved { _ = nodes.followMove(to: others.first) }
        if reason == ReasonCode.useAnotherServer {
            refused.referral = others
            if !referrers.insert(refused.url).inserted { return .busy("all nodes are full") }
        }
        return ChatError(reason, properties)
    }

    // MARK: - The work of an open connection

    private func handle(_ event: Event, on link: Link) {
        if event.kind == "me/node" {
            isBehind = event.json["behind"] == true
            condition.notify()
        } else if event.kind == "me/error" && event.json["op"] == "subscribe" && event.json["code"] == "limit" {
            // A refusal of `me/changes` loses nothing, because `ListSync` then follows the list in another way.
            guard event.json["topic"].string?.hasSuffix("/me/changes") != true else { return }
            filterError = event.decoded(as: API.Problem.self).map { ChatError(problem: $0) }
            lastError = filterError
        } else if event.kind == "me/error" && event.json["code"] == "token_expiring" {
            link.run { [self] in
                connectedToken = try await token(replacing: connectedToken)
                _ = try await callWithRetries(.authRenew(token: connectedToken), on: link).get()
            }
        }
    }

    /// A search costs the node a handshake, so the first one waits until a crowd is in.
    private func refreshAddresses() async throws {
        try await platform.sleep(for: .seconds(60) + platform.random(upTo: .seconds(240)))
        while true {
            try? await nodes.search()
            try login.http.checkLineage()
            try await platform.sleep(for: .seconds(3600))
        }
    }

    private func leaveNodeThatIsBehind(_ link: Link) async throws {
        while true {
            try await condition.wait { self.isBehind }
            // The back-off outlasts a connection, since a load balancer can lead to the same node again.
            if platform.uptime - searchedAt > .seconds(120) { failoverBackoff.reset() }
            // In an outage of all nodes, the others fail their check a moment later.
            try await platform.sleep(for: .seconds(2) + failoverBackoff.nextPause(on: platform))
            searchedAt = platform.uptime
            guard isBehind, let url = try? await nodes.findHealthy(), await canConnect(to: url) else { continue }
            link.referral = [url]
            throw ChatError.offline("the node is behind its cluster")
        }
    }

    /// Tries a second connection, since a healthy node may be full.
    private func canConnect(to url: String) async -> Bool {
        let trial = Link(to: url, namespace: namespace, nodes: nodes)
        defer { trial.close() }
        let isAccepted = (try? await trial.open(token: connectedToken).reason) == 0
        if !isAccepted { nodes.recordFailure(at: url) }
        return isAccepted
    }
}
