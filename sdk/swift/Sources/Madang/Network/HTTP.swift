import Foundation

/// Makes requests at the nodes of one lineage. A copy of the cluster at the same address gets none.
@MainActor
struct HTTPClient {
    private static let mostMoves = 2

    let nodes: Nodes
    let lineage: String

    func post<Result: Decodable & Sendable>(_ path: String, _ body: Fields, token: String? = nil) async throws -> Result
    {
        try await request("POST", path, body: body.encoded(), token: token)
    }

    func request<Result: Decodable & Sendable>(
        _ method: String, _ path: String, query: Fields = [:], body: Data? = nil, token: String?
    ) async throws -> Result {
        let pairs = try JSON(encoding: query).object?.map { "\($0)=\($1.string?.urlEncoded ?? "\($1.int ?? 0)")" } ?? []
        let target = pairs.isEmpty ? path : "\(path)?\(pairs.joined(separator: "&"))"
        return try await exchange(method, target, body: body, token: token) {
            try $0.json(isUpload: method == "PUT").decode()
        }
    }

    /// Returns the bytes of a picture.
    func download(_ path: String, token: String) async throws -> Data {
        try await exchange("GET", path, body: nil, token: token) { response in
            let isPage = response.body.first { $0 > UInt8(ascii: " ") }.map { $0 == UInt8(ascii: "<") } ?? true
            if response.status == 200 && !isPage { return response.body }
            _ = try response.json()
            throw ChatError.offline("a page came instead of a picture")
        }
    }

    private func exchange<Result: Sendable>(
        _ method: String, _ target: String, body: Data?, token: String?, read: (HTTPResponse) throws -> Result
    ) async throws -> Result {
        for _ in 0...Self.mostMoves {
            try await nodes.searchIfDoubtful()
            try checkLineage()
            let node = nodes.url
            do {
                let request = HTTPRequest(method: method, url: "\(node)/api/v1\(target)", token: token, body: body)
                return try read(await nodes.platform.send(request))
            } catch let error as ChatError {
                if [.offline, .noQuorum, .outcomeUnknown].contains(error.code) { nodes.recordFailure(at: node) }
                guard error.code == .moved, nodes.followMove(to: error.problem.location) else { throw error }
            }
        }
        throw ChatError.offline("the clusters refer to each other")
    }

    var isOutdated: Bool { nodes.lineage != lineage }

    func checkLineage() throws {
        if isOutdated { throw ChatError.otherCluster }
    }
}

extension HTTPResponse {
    /// Returns the body of a success. The page of a proxy or a captive portal never counts as the broker's refusal.
    func json(isUpload: Bool = false) throws -> JSON {
        if status / 100 == 2, let json: JSON = try? body.decoded(), json.object != nil { return json }
        if let problem: API.Problem = try? body.decoded(), !problem.code.isEmpty, problem.status == status {
            throw ChatError(problem: problem)
        }
        if status == 413 && isUpload { throw ChatError.partTooLarge }
        let reason = "a page with the status \(status) came instead"
        throw retryAfter.map { ChatError.busy(reason, seconds: $0) } ?? .offline(reason)
    }
}

extension String {
    var urlEncoded: String { addingPercentEncoding(withAllowedCharacters: .alphanumerics) ?? "" }
}
