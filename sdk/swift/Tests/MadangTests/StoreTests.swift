import XCTest

@testable import Madang

/// Kills, a full disk and a locked phone.
final class StoreTests: XCTestCase, @unchecked Sendable {
    @MainActor func testKillLeavesTheOldListOrTheNewOne() async throws {
        let lists = ["old": [0: [1], 1: [2], 2: [3]], "new": [1: [2], 2: [4], 3: [5]]]
        var outcomes: [String] = []
        for changes in 0...5 {
            let store = FailingStore()
            let storage = Storage(store, queue: SerialQueue())
            let list = try await SavedList<String, Int>("list", in: storage, keys: [])
            try await list.save(lists["old"]!, header: "old")
            store.changesLeft = changes
            try? await list.save(lists["new"]!, header: "new")
            store.changesLeft = .max
            let reopened = try await SavedList<String, Int>("list", in: storage, keys: store.keys())
            let items = try await reopened.load()
            XCTAssertEqual(items?.sorted(), lists[reopened.header!]!.values.joined().sorted())
            XCTAssertEqual(store.values.count, 4)
            outcomes.append(reopened.header!)
        }
        XCTAssertEqual(outcomes, ["old", "old", "old", "new", "new", "new"])
    }

    @MainActor private func guestAfterUser() async throws -> World {
        let world = World()
        try await world.logIn()
        try await world.leaveUnsent("private")
        world.user = "guest~1"
        try await world.chat.logInAsGuest()
        await world.launch()
        await world.wait(1)
        XCTAssertTrue(world.chat.isGuest)
        XCTAssertEqual(world.chat.status, .online)
        XCTAssertEqual(world.chat.unsentCount, 0)
        return world
    }

    @MainActor func testGuestNeitherSendsNorDeletesTheOutboxOfAUser() async throws {
        let world = try await guestAfterUser()
        try await world.leaveUnsent("of the guest")
        world.user = "ann"
        try await world.logIn()
        await world.launch()
        await world.wait(1)
        XCTAssertEqual(world.node.stored, ["private"])
        XCTAssertFalse(world.store.contains("of the guest"))
    }

    @MainActor func testLogoutOfAGuestDeletesTheDataOfTheFormerUserAlsoAfterAKill() async throws {
        for changes in 1...8 {
            let world = try await guestAfterUser()
            world.store.changesLeft = changes
            try? await world.chat.logOut()
            world.store.changesLeft = .max
            await world.launch()
            await world.wait(1)
            XCTAssertEqual(world.chat.status, .loggedOut)
            XCTAssertFalse(world.store.contains("private"))
        }
    }

    @MainActor func testNextStartFinishesAKilledLogout() async throws {
        for changes in 1...8 {
            let world = World()
            try await world.logIn()
            try await world.leaveUnsent("private")
            world.store.changesLeft = changes
            try? await world.chat.logOut()
            world.store.changesLeft = .max
            await world.launch()
            XCTAssertEqual(world.chat.status, .loggedOut)
            XCTAssertFalse(world.store.contains("private"))
            XCTAssertEqual(world.node.secrets.last, "auth/logout")
        }
    }

    @MainActor func testFullDiskRefusesAMessage() async throws {
        let world = World()
        let room = try await world.logIn()
        world.store.changesLeft = 0
        do {
            try await room.send("one")
            XCTFail("send has succeeded")
        } catch POSIXError.ENOSPC {}
        await world.wait(5)
        XCTAssertEqual((world.chat.lastError as? POSIXError)?.code, .ENOSPC)
        world.store.changesLeft = .max
        try await room.send("two")
        await settle()
        XCTAssertEqual(world.node.stored, ["two"])
    }

    @MainActor func testLockedStoreLogsNobodyOut() async throws {
        let world = World()
        try await world.logIn()
        world.store.isLocked = true
        await world.launch()
        XCTAssertEqual(world.chat.status, .starting)
        world.store.isLocked = false
        world.chat.resume()
        await settle()
        XCTAssertEqual(world.chat.status, .online)
    }

    @MainActor func testSavedMessageExpiresByTheClockOfTheNode() async throws {
        let world = World()
        world.clockError = 9 * 3_600_000
        let entry = API.Entry(
            data: ["text": "brief"], from: API.Sender(user: "bob"), seq: 1, ts: world.platform.now - world.clockError,
            type: "text", ttl: 60)
        world.results["history"] = { _ in json(API.Page(head: 1, messages: [entry])) }
        try await world.logIn()
        await world.wait(2)
        world.node.isDown = true
        await world.launch()
        await world.wait(57)
        XCTAssertTrue(world.store.contains("brief"))
        await world.wait(2)
        XCTAssertFalse(world.store.contains("brief"))
    }
}
