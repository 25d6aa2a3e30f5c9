import XCTest

@testable import Madang

/// Dead links, busy nodes, failover and copies of a cluster, in simulated time.
final class NetworkTests: XCTestCase, @unchecked Sendable {
    @MainActor func testDeadConnectionIsReplaced() async throws {
        for (action, milliseconds) in [("read", 17500), ("resume", 2500), ("send", 3500)] {
            let world = World()
            let room = try await world.logIn()
            world.socket.isDead = true
            if action == "resume" { world.chat.resume() }
            if action == "send" { try await room.send("hello") }
            await world.wait(20)
            XCTAssertEqual(world.socket.openedAt / .milliseconds(1), Double(milliseconds), accuracy: 100, action)
            XCTAssertEqual(world.node.stored, action == "send" ? ["hello"] : [])
        }
    }

    @MainActor func testUnansweredPingSkipsTheJitterOfALargeNode() async throws {
        for (resumes, milliseconds) in [(false, 8000), (true, 500)] {
            let world = World()
            let shown = ["lineage": world.node.lineage, "reconnect_jitter": "8000"]
            world.node.refusal = .connack(reason: 0, Properties(user: shown))
            try await world.logIn()
            world.socket.isDead = true
            if resumes { world.chat.resume() }
            await settle()
            world.socket.drop()
            await world.wait(10)
            XCTAssertEqual(world.socket.openedAt, .milliseconds(milliseconds))
        }
    }

    @MainActor func testArrivingBytesKeepAConnection() async throws {
        let world = World()
        try await world.logIn()
        var pings = 0
        world.socket.onPacket = { if $0 == .ping { pings += 1 } }
        for _ in 0..<130 {
            world.socket.deliver()
            await world.wait(1)
        }
        XCTAssertEqual(world.platform.sockets.count, 1)
        XCTAssertEqual(pings, 5)
    }

    @MainActor func testCallWithoutAReplyFails() async throws {
        let world = World()
        world.results["room.join"] = { _ in nil }
        try await world.logIn()
        var hasFailed = false
        Task {
            do { try await world.chat.call(.roomJoin(room: "r")) } catch ChatError.Code.offline { hasFailed = true }
        }
        await world.wait(44)
        XCTAssertFalse(hasFailed)
        await world.wait(2)
        XCTAssertTrue(hasFailed)
        XCTAssertEqual(world.platform.sockets.count, 1)
    }

    @MainActor func testBusyNodeGetsItsPauseDespiteResumes() async throws {
        let world = World()
        world.node.refusal = .connack(reason: 0x89, Properties(reasonString: "too many clients; try again in 5s"))
        try await world.logIn().send("hello")
        for _ in 0..<80 {
            await world.wait(1)
            world.chat.resume()
        }
        XCTAssertTrue(world.chat.isBusy)
        world.node.refusal = nil
        await world.wait(30)
        XCTAssertEqual(world.platform.sockets.map { $0.openedAt.components.seconds }, [0, 10, 20, 30, 40, 53, 74, 109])
        XCTAssertEqual(world.node.stored, ["hello"])
        XCTAssertFalse(world.chat.isBusy)
    }

    @MainActor func testMessageShortensTheBackoff() async throws {
        let world = World()
        let room = try await world.logIn()
        world.node.isDown = true
        world.socket.drop()
        await world.wait(32)
        world.node.isDown = false
        try await room.send("hello")
        await world.wait(5)
        XCTAssertEqual(world.node.stored, ["hello"])
    }

    @MainActor func testLearnedAddressGetsATokenOnlyWithTLSAndTheLineage() async throws {
        for (url, lineage, want) in [
            ("https://b", "original", ["auth/renew", "CONNECT"]), ("https://b", "copy", []), ("https://b", "", []),
            ("http://b", "original", []),
        ] {
            let (world, other) = (World(), FakeNode())
            (other.lineage, world.nodes[url]) = (lineage, other)
            try await world.logIn()
            world.node.isDown = true
            await world.launch(hoursLater: 2)
            await world.wait(60)
            XCTAssertEqual(other.secrets, want, "\(url) \(lineage)")
        }
    }

    @MainActor func testNodeThatIsBehindIsLeftOnlyForABetterOne() async throws {
        let (world, other) = (World(), FakeNode())
        (world.nodes["https://b"], other.refusal) = (other, .connack(reason: 0x9C, Properties()))
        try await world.logIn()
        world.node.isBehind = true
        world.socket.publish("chat/me/node", ["behind": true])
        await world.wait(100)
        XCTAssertTrue(world.chat.isBehind)
        XCTAssertFalse(world.platform.sockets[0].isDead)
        other.refusal = nil
        await world.wait(33)
        XCTAssertEqual(world.platform.sockets.filter { !$0.isDead }.map(\.url), ["https://b"])
        XCTAssertFalse(world.chat.isBehind)
    }

    @MainActor func testMovedNamespaceKeepsLoginAndOutbox() async throws {
        let (world, other) = (World(), FakeNode())
        try await world.logIn()
        try await world.leaveUnsent("one")
        world.nodes["https://b"] = other
        world.node.refusal = .connack(reason: 0x9D, Properties(serverReference: "wss://b/mqtt"))
        world.chat.resume()
        await world.wait(1)
        XCTAssertEqual(other.stored, ["one"])
    }

    @MainActor func testCopyGetsNothingOfTheOutbox() async throws {
        let (world, copy) = (World(), FakeNode())
        try await world.logIn()
        try await world.leaveUnsent("one")
        (copy.lineage, world.nodes["https://a"]) = ("copy", copy)
        await world.launch()
        await world.wait(1)
        XCTAssertEqual(world.chat.status, .loggedOut)
        try await world.logIn().send("two")
        await settle()
        world.nodes["https://a"] = world.node
        await world.launch()
        await world.wait(1)
        world.node.problems["auth/login"] = [["status": 401, "code": "unauthenticated"]]
        _ = try? await world.logIn()
        XCTAssertEqual(world.chat.status, .loggedOut)
        try await world.logIn()
        XCTAssertEqual(copy.stored, ["two"])
        XCTAssertEqual(world.node.stored, ["one"])
    }

    @MainActor func testNewAddressGetsTheLoginOnlyBesideTheOldOne() async throws {
        for addresses in [["https://new"], ["https://new", "https://a"]] {
            let (world, moved) = (World(), FakeNode())
            try await world.logIn()
            try await world.leaveUnsent("one")
            world.nodes = ["https://new": moved]
            await world.launch(at: addresses)
            if world.chat.status == .loggedOut { try await world.logIn() }
            XCTAssertEqual(moved.secrets, addresses.count == 1 ? ["auth/login", "CONNECT"] : ["CONNECT"])
            XCTAssertEqual(moved.stored, ["one"])
        }
    }

    @MainActor func testRevokedLoginWithoutARefreshTokenLosesItsData() async throws {
        let world = World()
        world.renewal = .null
        try await world.logIn()
        try await world.leaveUnsent("private")
        world.node.refusal = .connack(reason: 0x86, Properties())
        world.node.problems["whoami"] = [["status": 401, "code": "unauthenticated", "revoked": true]]
        await world.launch()
        XCTAssertEqual(world.chat.status, .loggedOut)
        XCTAssertFalse(world.store.contains("private"))
    }

    @MainActor func testFaultOfTheNodeDoesNotCloseARoom() async throws {
        let world = World()
        world.node.problems["history"] = [["status": 500, "code": "internal"]]
        let room = try await world.logIn()
        XCTAssertFalse(room.isCurrent)
        await world.wait(30)
        XCTAssertTrue(room.isCurrent)
        XCTAssertNil(room.error)
    }

    @MainActor func testLateCountMakesNoReadMessageUnreadAgain() async throws {
        let world = World()
        try await world.logIn().markRead(upTo: Message(API.Entry(seq: 2)))
        world.socket.publish("chat/me/rooms", ["room": "r", "unread": 3, "last": ["seq": 3]])
        await settle()
        XCTAssertEqual(world.chat.rooms.map(\.unread), [1])
    }

    @MainActor func testWaitingCallEndsWithItsUser() async throws {
        let world = World()
        world.node.refusal = .connack(reason: 0x88, Properties())
        try await world.logIn().send("of Ann")
        var code: ChatError.Code?
        Task {
            do { try await world.chat.call(.roomJoin(room: "r")) } catch let error as ChatError { code = error.code }
        }
        await world.wait(1)
        (world.user, world.node.refusal) = ("bob", nil)
        try await world.logIn()
        XCTAssertEqual(code, .unauthenticated)
        XCTAssertEqual(world.node.stored, [])
        XCTAssertFalse(world.store.contains("of Ann"))
    }

    @MainActor func testLogoutWithoutANetworkIsSentLater() async throws {
        let world = World()
        try await world.logIn()
        world.node.isDown = true
        try await world.chat.logOut()
        (world.node.isDown, world.node.secrets) = (false, [])
        world.node.problems["auth/logout"] = [
            ["status": 401, "code": "token_expired"], ["status": 500, "code": "internal"],
        ]
        await world.launch()
        await world.launch(hoursLater: 2)
        XCTAssertEqual(world.node.secrets, ["auth/logout", "auth/logout", "auth/renew", "auth/logout"])
        XCTAssertFalse(world.store.contains("renewal"))
    }
}
