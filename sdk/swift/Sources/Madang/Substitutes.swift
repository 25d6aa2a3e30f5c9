import Foundation
import Observation

/// What a view model needs of a ``Chat``. In tests and previews, substitute an `@Observable` class of your own.
@MainActor
public protocol ChatApi: AnyObject, Observable, Sendable {
    associatedtype OpenRoom: RoomApi

    var status: Chat.Status { get }
    var user: String? { get }
    var roomList: [RoomRow] { get }
    var badge: Int { get }

    func room(_ id: String) async throws -> OpenRoom
    func directRoom(with other: String) async throws -> OpenRoom
    func avatarUrl(_ avatar: String?) -> URL?
}

/// What a view model needs of a ``Room``.
@MainActor
public protocol RoomApi: AnyObject, Observable, Sendable {
    associatedtype OpenFeed: FeedApi

    var id: String { get }
    var error: ChatError? { get }
    var typing: [String] { get }
    var receipts: Receipts { get }
    var details: RoomDetails { get }
    var members: [API.ListedMember] { get }

    func openFeed(_ start: FeedStart) -> OpenFeed
    func sendTyping()
    func preview(_ fileId: String) async throws -> Data?
    func readPending(_ message: Message, index: Int) async throws -> Data?
}

/// What a view model needs of a ``Feed``.
@MainActor
public protocol FeedApi: AnyObject, Observable, Sendable {
    var messages: [Message] { get }
    var hasOlder: Bool { get }
    var hasNewer: Bool { get }
    var isCurrent: Bool { get }
    var firstUnread: Int? { get }

    func loadOlder() async throws
    func loadNewer() async throws
    func jumpToNewest() async throws
    func markRead(upTo message: Message)
    func send(_ draft: Draft) async throws
    func sendFiles(_ attachments: [Attachment], draft: Draft) async throws
    func edit(_ message: Message, text: String) async throws
    func delete(_ message: Message) async throws
    func react(to message: Message, with emoji: String, isOn: Bool) async throws
    func retry(_ message: Message) async throws
    @discardableResult
    func discard(_ message: Message) async throws -> Bool
    func close()
}
