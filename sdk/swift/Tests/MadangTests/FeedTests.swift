import XCTest

@testable import Madang

/// Feeds and guests across outages.
final class FeedTests: XCTestCase, @unchecked Sendable {
    @MainActor private func makeWorld() -> World {
        let world = World()
        world.results["history"] = { params in
            let first = (params["after"].int ?? 950) + 1
            let entries = (first..<first + 50).map { API.Entry(from: API.Sender(user: "bob"), seq: $0, type: "text") }
            return json(API.Page(first: 1, head: 1000, messages: entries, more: true, next: first + 49))
        }
        return world
    }

    @MainActor func testWindowInThePastAppliesMissedChangesButNoNewMessages() async throws {
        let world = makeWorld()
        let feed = try await world.logIn().openFeed(.message(100))
        await settle()
        let missed: JSON = [
            ["seq": 1001, "type": "delete", "target": 100, "from": ["user": "bob"]],
            ["seq": 1002, "type": "text", "from": ["user": "bob"]],
        ]
        world.results["sync"] = { _ in ["rooms": [["gap": false, "live": true, "to": 1002, "messages": missed]]] }
        world.socket.drop()
        await world.wait(5)
        XCTAssertEqual(feed.messages.map(\.seq), Array(75...124))
        XCTAssertEqual(feed.messages.filter(\.isDeleted).map(\.seq), [100])
        XCTAssertTrue(feed.isCurrent && feed.hasNewer)
    }

    @MainActor func testOfflineFeedShowsTheSavedMessagesAndThenItsTarget() async throws {
        let world = makeWorld()
        try await world.logIn()
        await world.wait(2)
        world.node.isDown = true
        await world.launch()
        let feed = try await world.chat.room("r").openFeed(.message(100))
        XCTAssertEqual(feed.messages.map(\.seq), Array(951...1000))
        world.node.isDown = false
        await world.wait(30)
        XCTAssertEqual(feed.messages.map(\.seq), Array(75...124))
    }

    @MainActor func testGuestGetsANewTokenWithoutAskingTheIssuer() async throws {
        let world = World()
        (world.user, world.renewal) = ("guest~1", .null)
        world.issuer = { throw POSIXError(.EPERM) }
        world.results["whoami"] = { _ in ["user": .string(world.user)] }
        await world.launch()
        try await world.chat.logInAsGuest()
        world.user = "guest~2"
        await world.launch(hoursLater: 2)
        await world.wait(1)
        XCTAssertEqual(world.chat.status, .online)
        XCTAssertEqual(world.chat.user, "guest~2")
        XCTAssertTrue(world.chat.isGuest)
    }

    func testArchivedGroupAddsOnlyMentionsToTheBadgeAfterItsSilenceHasExpired() throws {
        let row: JSON = ["archived": true, "unread": 5, "mentions": 1, "notify": "none", "notify_until": 9]
        let room: API.ListedRoom = try row.decode()
        XCTAssertEqual([room.badge(at: 8), room.badge(at: 9)], [0, 1])
    }
}
