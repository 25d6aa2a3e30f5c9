import Foundation

/// A refusal of the broker, or a failure to reach it.
public struct ChatError: LocalizedError, CustomStringConvertible, Hashable, Codable {
    /// A code of docs/reference/errors.md. It is no enum, because a newer broker can have more codes.
    public struct Code: RawRepresentable, Hashable, Sendable {
        public let rawValue: String

        public init(rawValue: String) { self.rawValue = rawValue }

        /// Lets you write `catch ChatError.Code.banned`.
        public static func ~= (code: Code, error: any Error) -> Bool { (error as? ChatError)?.code == code }
    }

    /// Has all fields that the broker has sent.
    public let problem: API.Problem

    public var code: Code { Code(rawValue: problem.code) }
    public var retryAfter: Duration? { problem.retryAfter.map { .seconds($0) } }
    public var errorDescription: String? { problem.detail ?? problem.title }
    public var description: String { "\(problem.code): \(problem.detail ?? problem.title)" }

    /// Whether the same request can succeed later.
    public var isTemporary: Bool { [421, 429, 503].contains(problem.status) }

    var endsLogin: Bool { problem.status == 401 || problem.status == 403 }
    /// A slow body or a fault of the node says nothing about the request.
    var isFault: Bool { problem.status == 408 || problem.status == 500 }
    var retryDelay: Duration { max(retryAfter ?? .seconds(isFault ? 30 : 2), .seconds(1)) }
}

extension ChatError {
    init(_ code: Code, status: Int, _ title: String, retryAfter: Int? = nil) {
        problem = API.Problem(code: code.rawValue, status: status, title: title, retryAfter: retryAfter)
    }

    static let loggedOut = ChatError(.unauthenticated, status: 401, "Nobody is logged in; call logIn.")
    static let partTooLarge = ChatError(
        .tooLarge, status: 413,
        "A proxy has refused a part of the upload as too large; raise its limit for request bodies.")

    static func invalid(_ title: String) -> ChatError { ChatError(.badPayload, status: 400, title) }

    static func offline(_ reason: String) -> ChatError {
        ChatError(.offline, status: 503, "The broker did not respond: \(reason). Check the address and the network.")
    }

    /// Without `seconds`, the reason may name the time to wait, as in "try again in 5s".
    static func busy(_ reason: String, seconds: Int? = nil) -> ChatError {
        let named = reason.components(separatedBy: "try again in ").dropFirst().first?.prefix { $0 != "s" }
        let wait = seconds ?? named.flatMap { Int($0) } ?? 2
        return ChatError(.offline, status: 503, "The broker is busy: \(reason). Try again later.", retryAfter: wait)
    }
}
