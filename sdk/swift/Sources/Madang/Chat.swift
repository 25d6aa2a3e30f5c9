import Foundation
import Observation

/// The chat of an app. Create one for the process. It starts paused, with the stored login and rooms.
@MainActor @Observable
public final class Chat: ChatApi {
    public enum Status: Sendable {
        /// The chat has not read its store yet, so it does not know whether somebody is logged in.
        case starting
        case loggedOut
        case paused
        /// The chat tries to connect.
        case offline
        case online
    }

    /// The login at one cluster, and the prefix of its keys.
    private struct Cluster {
        let login: Login
        let section: String
        let known: KnownClusters
    }

    private var account: Account?
    private var hasStarted = false
    private var failure: (any Error)?

    private let addresses: [String]
    private let nodes: Nodes
    private let storage: Storage
    private let secrets: Storage
    private let savesMessages: Bool
    private let issuer: Issuer
    /// Runs the changes of the user and of the cluster.
    private let changes = SerialQueue()
    @ObservationIgnored private var cluster: Cluster?
    @ObservationIgnored private var isPaused = true
    @ObservationIgnored private var pushTokens: [String: String] = [:]

    /// Creates the chat, and begins to read its store.
    ///
    /// - Parameters:
    ///   - url: The web address of a node or its load balancer, such as `https://chat.example.com`.
    ///   - otherURLs: More addresses of the same cluster. The chat also learns addresses from its node.
    ///   - store: Keeps the outbox, the rooms and their newest messages. Only one chat may use it at a time.
    ///   - secrets: Keeps the tokens, for example in the Keychain. The default is `store`.
    ///   - savesMessages: With false, the store gets no rooms and no received messages.
    ///   - issuer: Returns tokens of your own backend, for ``logIn(device:)``.
    public convenience init(
        url: URL, otherURLs: [URL] = [], store: any Store = FileStore(), secrets: (any Store)? = nil,
        savesMessages: Bool = true, issuer: TokenProvider? = nil
    ) {
        self.init(
            addresses: ([url] + otherURLs).map(\.absoluteString), store: store, secrets: secrets ?? store,
            savesMessages: savesMessages, issuer: issuer, platform: SystemPlatform())
    }

    init(
        addresses: [String], store: any Store, secrets: any Store, savesMessages: Bool, issuer: TokenProvider?,
        platform: any Platform
    ) {
        let queue = SerialQueue()
        self.addresses = addresses.map(Nodes.normalized)
        nodes = Nodes(self.addresses, platform: platform)
        storage = Storage(store, queue: queue)
        self.secrets = Storage(secrets, queue: queue).section("secret")
        (self.savesMessages, self.issuer) = (savesMessages, Issuer(issuer, platform: platform))
        inBackground { try await self.waitUntilStarted() }
    }

    // MARK: - State

    public var status: Status {
        guard let connection = account?.connection else { return hasStarted ? .loggedOut : .starting }
        if connection.link != nil { return .online }
        return connection.isPaused ? .paused : .offline
    }

    /// Has the id of the user who is logged in.
    public var user: String? { account?.connection.user }
    /// Has the user's rooms, with the newest messages first.
    public var rooms: [API.ListedRoom] { account?.rooms ?? [] }
    /// The rooms with their unsent messages: pinned rooms first, and then the one with the newest activity.
    public var roomList: [RoomRow] { account.map { RoomRow.list(of: $0.rooms, unsent: $0.unsent) } ?? [] }
    /// The number for the app's icon, by the user's notification setting of each room.
    public var badge: Int { account?.badge ?? 0 }
    /// Whether the login comes from ``logInAsGuest()``.
    public var isGuest: Bool { account?.connection.isGuest ?? false }
    /// Counts the waiting items of the outbox. ``logOut()`` drops them, so ask the user first.
    public var unsentCount: Int { account?.unsentCount ?? 0 }
    /// Whether the chat waits because a busy node has turned it away. It tries again by itself.
    public var isBusy: Bool { account?.connection.isBusy ?? false }
    /// Whether the connected node is behind its cluster, so that new messages may be missing.
    public var isBehind: Bool { account?.connection.isBehind ?? false }
    /// Has the newest failure that no caller gets: of the connection, the login, the store or a push token.
    public var lastError: (any Error)? { account?.connection.lastError ?? failure }

    /// Returns when `status` has left `starting`. It throws if the store cannot be read.
    public func waitUntilStarted() async throws {
        if !hasStarted { try await changes.run { _ = try await loadedCluster() } }
    }

    // MARK: - Login

    /// Logs in as `name` or `namespace/name`. The login survives restarts, and deletes the data of another user.
    public func logIn(user: String, password: String, device: String? = nil) async throws {
        try await logIn { try await $0.create((user, password), device: device) }
    }

    /// Logs in as the user whose token the issuer returns.
    public func logIn(device: String? = nil) async throws {
        try await logIn { try await $0.create(nil, device: device) }
    }

    /// Registers a user and logs in. The node's `auth.register` decides whether it needs a registration token.
    public func signUp(user: String, password: String, name: String? = nil, registrationToken: String? = nil)
        async throws
    {
        let fields: Fields = ["user": user, "password": password, "name": name, "token": registrationToken]
        try await logIn { login in
            let _: API.Profile = try await login.http.post("/users", fields)
            return try await login.create((user, password), device: nil)
        }
    }

    /// Logs in as a guest, who can read public rooms.
    ///
    /// The data of the former user stays hidden in the store for that user's next login, unless you call ``logOut()``.
    public func logInAsGuest() async throws {
        try await waitUntilStarted()
        if !isGuest { try await logIn { try await $0.createGuest() } }
    }

    /// Deletes the user's data, and ends the login with its pushes. Without a network, a later ``resume()`` ends them.
    public func logOut() async throws {
        try await withoutCancellation { [self] in
            try await issuer.changeUser(in: changes) { try await forgetUser(at: loadedCluster()) }
            try await cluster?.login.sendLogouts()
        }
    }

    private func logIn(with create: @escaping @MainActor (Login) async throws -> Login.Grant) async throws {
        guard addresses.allSatisfy({ $0.hasPrefix("http://") || $0.hasPrefix("https://") }) else {
            throw ChatError.invalid("The url must be an address such as https://chat.example.com.")
        }
        try await withoutCancellation { [self] in
            try await issuer.changeUser(in: changes) {
                _ = try await loadedCluster()
                try await nodes.search()
                let cluster = try await currentCluster()
                let grant = try await create(cluster.login)
                await account?.save()
                endAccount()
                let data = data(of: grant, at: cluster)
                if try await (data.load("owner") as Owner?)?.matches(grant.owner) != true {
                    try await data.delete("owner")
                    try await data.clear()
                    try await data.save(grant.owner, as: "owner")
                }
                try await cluster.login.keep(grant)
                if !grant.owner.isGuest { try await guestData(at: cluster).clear() }
                try await startAccount(at: cluster)
            }
        }
        inBackground { try await self.cluster?.login.sendLogouts() }
    }

    // MARK: - The life of the app

    /// Connects, or checks the open connection. Call it when the app becomes active, and when its network changes.
    public func resume() {
        isPaused = false
        account?.connection.setPaused(false)
        account?.removeExpired()
        inBackground { [self] in
            try await waitUntilStarted()
            try await cluster?.login.sendLogouts()
        }
    }

    /// Sends the outbox, saves and disconnects, so that pushes begin. Call it when the app goes to the background.
    ///
    /// The returned task ends when that is done, or after 20 s. Keep the app running until then.
    @discardableResult
    public func pause() -> Task<Void, Never> {
        isPaused = true
        account?.connection.setPaused(true)
        return Task { [account] in
            await account?.save()
            try? await account?.connection.waitUntilPaused()
            await account?.save()
        }
    }

    /// Registers a token for pushes, for this login and later ones. Call it at each launch. An empty token removes it.
    public func setPushToken(_ token: String, provider: String) {
        pushTokens[provider] = token
        account?.pushTokens.wanted = pushTokens
    }

    /// Registers a device token in the form in which APNs gives it to the app.
    public func setPushToken(_ token: Data, provider: String) {
        setPushToken(token.map { String(format: "%02x", $0) }.joined(), provider: provider)
    }

    // MARK: - Rooms and calls

    /// Opens a room with its saved messages. It needs no network.
    public func room(_ id: String) async throws -> Room {
        try checkName(id)
        let account = try await currentAccount()
        return Room(try await account.open(id), account: account)
    }

    /// Opens the room with another user. Its first message creates it.
    public func directRoom(with other: String) async throws -> Room {
        let me = try await currentAccount().connection.user
        return try await room("dm~\(min(me, other))~\(max(me, other))")
    }

    /// Follows a user until you stop reading. The value is `nil` without a connection, or if you may not see the user.
    public func presence(of user: String) async throws -> AsyncStream<Presence?> {
        try checkName(user)
        return try await currentAccount().presence.watch(user)
    }

    /// Makes a call once, such as `.roomJoin(room: "club")`. It waits up to 15 s for a connection.
    @discardableResult
    public func call<Result>(_ call: Call<Result>) async throws -> Result {
        let connection = try await currentAccount().connection
        return try await connection.call(call, on: connection.online())
    }

    // MARK: - Avatars

    /// Sets the user's picture to a JPEG, PNG, GIF or WebP file, or removes it with `nil`. It needs a network.
    public func setAvatar(_ picture: Data?) async throws {
        let connection = try await currentAccount().connection
        let link = try await connection.online()
        guard let picture else {
            _ = try await link.call(.userAvatarRemove(user: connection.user))
            return
        }
        let path = "/users/\(connection.user.urlEncoded)/avatar"
        let _: JSON = try await connection.authorized { token in
            try await connection.login.http.request("PUT", path, body: picture, token: token)
        }
    }

    /// Returns the absolute URL for the `avatar` of a user, peer or sender, or `nil` unless that is a web address.
    public func avatarUrl(_ avatar: String?) -> URL? {
        guard let avatar, let url = URL(string: avatar.hasPrefix("/") ? nodes.url + avatar : avatar) else { return nil }
        return ["http", "https"].contains(url.scheme?.lowercased()) ? url : nil
    }

    // MARK: - Accounts

    private func currentAccount() async throws -> Account {
        try await waitUntilStarted()
        guard let account else { throw ChatError.loggedOut }
        return account
    }

    private func loadedCluster() async throws -> Cluster {
        if let cluster { cluster } else { try await currentCluster() }
    }

    /// Loads the login and the data of the cluster at the address. The data of a former cluster stays in the store.
    private func currentCluster() async throws -> Cluster {
        if let cluster, !cluster.login.http.isOutdated { return cluster }
        await account?.save()
        endAccount()
        try await cluster?.login.keep(nil)
        let known =
            if let cluster { cluster.known } else {
                try await KnownClusters(storage: storage, nodes: nodes, given: addresses)
            }
        let (lineage, section) = try await known.save()
        let http = HTTPClient(nodes: nodes, lineage: lineage)
        let login = try await Login(http: http, secrets: secrets.section(section), addresses: addresses, issuer: issuer)
        let next = Cluster(login: login, section: section, known: known)
        try await startAccount(at: next)
        (cluster, hasStarted) = (next, true)
        return next
    }

    /// A guest's section lies within the user's, so a logout clears both.
    private func guestData(at cluster: Cluster) -> Storage { storage.section(cluster.section).section("guest") }

    private func data(of grant: Login.Grant?, at cluster: Cluster) -> Storage {
        grant?.owner.isGuest == true ? guestData(at: cluster) : storage.section(cluster.section)
    }

    private func startAccount(at cluster: Cluster) async throws {
        let data = data(of: cluster.login.current, at: cluster)
        failure = nil
        guard let owner: Owner = try await data.load("owner") else { return try await forgetUser(at: cluster) }
        guard let grant = cluster.login.current, owner.matches(grant.owner) else { return }
        let connection = Connection(login: cluster.login, owner: owner)
        let started = try await Account(
            owner: owner, connection: connection, storage: data, clusters: cluster.known, savesMessages: savesMessages)
        account = started
        started.pushTokens.wanted = pushTokens
        connection.setPaused(isPaused)
        started.tasks.add { [self] in
            do { try await connection.run(started) } catch {
                inBackground { try await self.end(started, after: error) }
            }
        }
    }

    private func end(_ ended: Account, after error: any Error) async throws {
        try await changes.run {
            guard account === ended, let cluster else { return }
            await ended.save()
            endAccount()
            failure = error
            // Any other refusal can come from a wrong clock or key, and must not delete the outbox.
            let isRevoked = (error as? ChatError)?.problem.revoked == true
            if isRevoked && !ended.connection.isGuest { try await forgetUser(at: cluster) }
            // Somebody else may use the device from now on, so only a new login opens the data again.
            try await cluster.login.keep(nil)
        }
    }

    /// Deletes the owner first. After a kill, the next start finds none and deletes the rest.
    private func forgetUser(at cluster: Cluster) async throws {
        endAccount()
        if cluster.login.current?.owner.isGuest == true { try await guestData(at: cluster).delete("owner") }
        let data = storage.section(cluster.section)
        try await data.delete("owner")
        try await data.clear()
        try await cluster.login.keep(nil)
    }

    private func endAccount() {
        account?.end()
        account = nil
    }

    private func inBackground(_ operation: @escaping @MainActor () async throws -> Void) {
        Task {
            do { try await operation() } catch { failure = error }
        }
    }

    /// A change of the status usually closes the caller's screen, which must not cancel the rest of that change.
    private func withoutCancellation(_ operation: @escaping @MainActor () async throws -> Void) async throws {
        try await withCheckedThrowingContinuation { done in
            Task {
                do { done.resume(returning: try await operation()) } catch { done.resume(throwing: error) }
            }
        }
    }
}
