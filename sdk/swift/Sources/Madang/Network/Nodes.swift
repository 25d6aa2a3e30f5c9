import Foundation

/// The addresses of a cluster: those that the app has given, and those that nodes have named.
@MainActor
final class Nodes {
    private static let mostLearned = 8
    private static let headStart = Duration.seconds(1)
    private static let searchTime = Duration.seconds(20)

    private struct Survey {
        let url: String
        let lineage: String
        let others: [String]
    }

    let platform: any Platform
    /// Only this address may get a token or a password.
    private(set) var url: String
    var lineage = ""
    var learned: [String] = []
    /// Whether the next use of `url` needs a search first.
    var isDoubtful = false
    /// The number of running uploads. A ping can queue behind their bytes.
    var uploads = 0
    /// The milliseconds by which the nodes' clock is ahead of the device's.
    var skew = 0

    private var given: [String]
    private var failed: [String] = []
    private var referred: String?

    init(_ given: [String], platform: any Platform) {
        self.given = given
        self.platform = platform
        url = given[0]
    }

    /// The time of the nodes, which decides when tokens and messages expire.
    var now: Int {
        get { platform.now + skew }
        set { skew = max(newValue, 0) - platform.now }
    }

    var isAtGivenAddress: Bool { given.contains(url) }

    func recordSuccess(at address: String) {
        (url, isDoubtful, failed, referred) = (address, false, [], nil)
    }

    /// Lets the next search ask this address last.
    func recordFailure(at address: String) {
        failed = failed.filter { $0 != address } + [address]
        if address == url { isDoubtful = true }
    }

    /// Lets the next search begin with the first of these addresses.
    func prefer(_ addresses: [String]) {
        guard let best = addresses.first else { return }
        learn(addresses)
        failed.removeAll { $0 == best }
        (referred, isDoubtful) = (best, true)
    }

    /// Returns whether a node with this lineage id may be used. Only a given address can bring another id.
    func accept(lineage shown: String, at address: String) -> Bool {
        guard given.contains(address) else { return !shown.isEmpty && shown == lineage }
        if !shown.isEmpty && shown != lineage { (lineage, learned) = (shown, []) }
        return true
    }

    /// Changes to the cluster to which the namespace has moved.
    func followMove(to address: String?) -> Bool {
        guard let address, isPermitted(address) else { return false }
        (given, learned) = ([Self.normalized(address)], [])
        recordSuccess(at: given[0])
        return true
    }

    func searchIfDoubtful() async throws {
        guard isDoubtful else { return }
        if candidates.count > 1 { try await search() } else { url = given[0] }
    }

    /// Changes to the first node that responds, and learns the addresses that it names.
    func search() async throws {
        let found = try await race(survey)
        (url, isDoubtful) = (found.url, false)
        learn(found.others)
    }

    /// Returns an address whose node is not behind. It can be `url`, if that leads to a load balancer.
    func findHealthy() async throws -> String {
        try await race { [self] address in
            _ = try await platform.send(HTTPRequest(url: "\(address)/api/v1/health?check=leader")).json()
            let found = try await survey(address)
            guard found.lineage == lineage else { throw ChatError.otherCluster }
            return found
        }.url
    }

    /// Returns the web addresses for WebSocket URLs that are separated by spaces, as in a server reference.
    static func addresses(in reference: String) -> [String] {
        reference.split(separator: " ").filter { $0.hasPrefix("ws") && $0.hasSuffix("/mqtt") }
            .map { "http\($0.dropFirst("ws".count).dropLast("/mqtt".count))" }
    }

    static func normalized(_ address: String) -> String { address.trimmingCharacters(in: ["/"]) }

    /// A chat that began with TLS never uses an address without it.
    private func isPermitted(_ address: String) -> Bool {
        address.hasPrefix("https://") || (address.hasPrefix("http://") && given.allSatisfy { $0.hasPrefix("http://") })
    }

    /// Keeps the former addresses too, because a node that is cut off names no others.
    private func learn(_ addresses: [String]) {
        learned = Array((addresses + learned).uniqued().prefix(Self.mostLearned))
    }

    private var candidates: [String] {
        let usable = given + learned.filter { isPermitted($0) }
        let untried = ([referred ?? url, url] + usable).filter { !failed.contains($0) }
        return (untried + failed).uniqued().filter(usable.contains)
    }

    /// Asks the candidates in order. Each has a head start before the next one is asked too.
    private func race(_ ask: @escaping @MainActor (String) async throws -> Survey) async throws -> Survey {
        let (addresses, requests, progress) = (candidates, TaskSet(), Condition(platform))
        var winner: Survey?
        var errors: [String: any Error] = [:]
        defer { requests.cancel() }
        for address in addresses where winner == nil {
            requests.add { [self] in
                do {
                    let found = try await ask(address)
                    guard winner == nil, !Task.isCancelled else { return }
                    guard accept(lineage: found.lineage, at: address) else { throw ChatError.otherCluster }
                    winner = found
                } catch {
                    errors[address] = error
                }
                progress.notify()
            }
            try await progress.wait(atMost: Self.headStart) { winner != nil || errors[address] != nil }
        }
        try await progress.wait(atMost: Self.searchTime) { winner != nil || errors.count == addresses.count }
        if let winner { return winner }
        if let error = errors[given[0]] as? ChatError, error.isTemporary { throw error }
        throw ChatError.offline("no node was found at \(given[0])")
    }

    private func survey(_ address: String) async throws -> Survey {
        let found = try await platform.send(HTTPRequest(url: "\(address)/api/v1/connect")).json()
        guard let servers = found["servers"].array else { throw ChatError.offline("\(address) is no Madang node") }
        let others = servers.flatMap { Self.addresses(in: $0["ws"].string ?? "") }
        return Survey(url: address, lineage: found["lineage"].string ?? "", others: others)
    }
}

extension ChatError {
    static let otherCluster = offline("the address leads to another cluster")
}

extension [String] {
    func uniqued() -> [String] { reduce(into: []) { if !$0.contains($1) { $0.append($1) } } }
}
