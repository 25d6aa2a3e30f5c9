import Foundation

/// The tokens of this device at one cluster (rules 1 to 4 of docs/build/clients.md).
@MainActor
final class Login {
    /// A token that expires within these milliseconds is renewed before its use.
    private static let margin = 60_000

    struct Grant: Codable {
        var owner: Owner
        var device: String
        var token: API.Token
        /// Only these addresses get the tokens. Any server can show the lineage id, because that is public.
        var addresses: [String]
    }

    private struct Record: Codable {
        var device = "Swift \(UUID().uuidString)"
        var current: Grant?
        /// Has the logins whose logout has not reached the broker.
        var ended: [Grant] = []
    }

    let http: HTTPClient
    private let secrets: Storage
    private let addresses: [String]
    private let issuer: Issuer
    private let queue = SerialQueue()
    private var record: Record
    private var hasAskedIssuer = false

    init(http: HTTPClient, secrets: Storage, addresses: [String], issuer: Issuer) async throws {
        (self.http, self.secrets, self.addresses, self.issuer) = (http, secrets, addresses, issuer)
        record = try await secrets.load("login") ?? Record()
        if let known = current?.addresses, !addresses.allSatisfy(known.contains) {
            try await save { $0.current?.addresses = (known + addresses).uniqued() }
        }
    }

    var current: Grant? { record.current.flatMap { isUsable($0) ? $0 : nil } }

    /// Returns a new login, which counts only after `keep`. Without a password it asks the issuer.
    func create(_ credentials: (user: String, password: String)?, device: String?) async throws -> Grant {
        try await queue.run {
            // The broker may know two names as one user. The logout of one name must not end the other's login.
            let former = record.ended + [record.current].compactMap { $0 }
            let isTaken = former.contains {
                $0.device == record.device && $0.owner != credentials.map { Owner(name: $0.user) }
            }
            let device = device ?? (credentials != nil && isTaken ? Record().device : record.device)
            let (owner, token): (Owner, API.Token)
            if let (user, password) = credentials {
                owner = Owner(name: user)
                token = try await http.post("/auth/login", ["user": user, "password": password, "device": device])
            } else {
                (owner, token) = try await identify(issuer.token(isForLogin: true))
            }
            let grant = Grant(owner: owner, device: device, token: try checked(token), addresses: addresses)
            // The logout of an earlier login would also end this one.
            let isReplaced = { (old: Grant) in old.owner.matches(owner) && old.device == device }
            try await save {
                $0.ended.removeAll(where: isReplaced)
                if $0.current.map(isReplaced) == true { $0.current = grant }
            }
            return grant
        }
    }

    /// Returns the login of a new guest, which counts only after `keep`.
    func createGuest() async throws -> Grant {
        let (owner, token) = try await identify(newGuestToken().token)
        return Grant(owner: owner, device: record.device, token: token, addresses: addresses)
    }

    /// Makes a login the current one, and queues the logout of the former one.
    func keep(_ grant: Grant?) async throws {
        try await queue.run {
            guard grant != nil || record.current != nil else { return }
            try await save {
                if let old = $0.current, !old.owner.isGuest, grant?.owner != old.owner || grant?.device != old.device {
                    $0.ended.append(old)
                }
                ($0.current, $0.device) = (grant, grant?.device ?? $0.device)
            }
        }
    }

    /// Returns a valid token of the current login, other than one that the broker has refused.
    ///
    /// The broker accepts a refresh token until its successor is used, and only a saved one is used.
    /// So the login survives a lost response, a failed save and a kill.
    func token(replacing refused: String? = nil) async throws -> String {
        try await queue.run {
            try Task.checkCancellation()
            guard let grant = current else { throw ChatError.loggedOut }
            let isValid = isFresh(grant.token) && grant.token.token != refused
            let isIssued = grant.token.renewal == nil && !grant.owner.isGuest
            if isValid && (!isIssued || !issuer.exists || hasAskedIssuer) { return grant.token.token }
            try await http.nodes.search()  // A copy of the cluster would refuse the token, and so end the login.
            let next = try await successor(of: grant)
            try await save { $0.current?.token = next }
            hasAskedIssuer = true
            return next.token
        }
    }

    /// Throws if the address leads to another cluster. The error is temporary while that one waits for a restore.
    func checkCluster() async throws {
        if http.isOutdated { try await http.nodes.search() }
        guard http.isOutdated else { return }
        do {
            if let renewal = current?.token.renewal {
                let other = HTTPClient(nodes: http.nodes, lineage: http.nodes.lineage)
                let _: JSON = try await other.post("/auth/renew", ["renewal": renewal])
            }
        } catch let error as ChatError where !error.isTemporary {}
        throw ChatError(.unauthenticated, status: 401, "The address leads to another cluster; log in again.")
    }

    /// Sends the queued logouts. Those that fail for now wait for the next call.
    func sendLogouts() async throws {
        guard record.ended.contains(where: { isUsable($0) }), (try? await http.nodes.search()) != nil else { return }
        try await queue.run {
            for grant in record.ended.filter({ isUsable($0) }) {
                do {
                    try await sendLogout(grant)
                } catch let error as ChatError {
                    if error.isTemporary || error.isFault { return }
                }
                try await save { $0.ended.removeAll { $0.token == grant.token } }
            }
        }
    }

    private func sendLogout(_ grant: Grant) async throws {
        let body: Fields = ["device": grant.token.device == nil ? grant.device : nil]  // An issuer's token names none.
        do {
            let _: JSON = try await http.post("/auth/logout", body, token: grant.token.token)
        } catch let error as ChatError where error.problem.status == 401 && grant.token.renewal != nil {
            let _: JSON = try await http.post("/auth/logout", body, token: renew(grant).token)
        }
    }

    private func isUsable(_ grant: Grant) -> Bool { grant.addresses.contains(where: addresses.contains) }
    private func isFresh(_ token: API.Token) -> Bool { token.expiresAt > http.nodes.now + Self.margin }

    private func checked(_ token: API.Token) throws -> API.Token {
        if token.token.isEmpty { throw ChatError.offline("a page without a token came instead") }
        return token
    }

    /// A guest's token cannot be renewed, so the guest continues under a new id.
    private func successor(of grant: Grant) async throws -> API.Token {
        if grant.owner.isGuest { return try await newGuestToken() }
        return try await grant.token.renewal == nil ? reissue(grant) : renew(grant, rotates: true)
    }

    private func newGuestToken() async throws -> API.Token { try await checked(http.post("/auth/guest", [:])) }

    private func renew(_ grant: Grant, rotates: Bool? = nil) async throws -> API.Token {
        try await checked(http.post("/auth/renew", ["renewal": grant.token.renewal, "rotate": rotates]))
    }

    /// The user of the app may have changed. That user's token must not send the outbox.
    private func reissue(_ grant: Grant) async throws -> API.Token {
        let issued: String
        do {
            issued = try await issuer.token()
        } catch {
            // Only the refusal of the last token shows whether the login was revoked.
            do { _ = try await identify(grant.token.token) } catch let refusal as ChatError {
                if refusal.problem.revoked == true { throw refusal }
            }
            throw error
        }
        let (owner, token) = try await identify(issued)
        guard owner == grant.owner else {
            let title = "The issuer's token is that of \(owner.user), not of \(grant.owner.user); call logIn."
            throw ChatError(.unauthenticated, status: 401, title)
        }
        return token
    }

    private func identify(_ token: String) async throws -> (Owner, API.Token) {
        let caller: API.Whoami = try await http.request("GET", "/whoami", token: token)
        if caller.user.isEmpty { throw ChatError.offline("a page without a user came instead") }
        let owner = Owner(name: "\(caller.namespace)/\(caller.user)")
        return (owner, API.Token(expiresAt: caller.expiresAt ?? .max, token: token))
    }

    private func save(_ change: (inout Record) -> Void) async throws {
        var next = record
        change(&next)
        try await secrets.save(next, as: "login")
        record = next
    }
}

/// The user to whom a login or the stored data belongs.
struct Owner: Codable, Equatable {
    let namespace: String
    let name: String
    /// The broker's id of the user can differ from the name that was typed.
    var user: String

    init(name qualified: String) {
        let parts = qualified.split(separator: "/", maxSplits: 1).map(String.init)
        (namespace, name) = parts.count == 2 ? (parts[0], parts[1]) : ("chat", qualified)
        user = name
    }

    var isGuest: Bool { name.hasPrefix("guest~") }

    func matches(_ other: Owner) -> Bool { namespace == other.namespace && [name, user].contains(other.name) }
}
