import XCTest

@testable import Madang

/// Token callbacks that are slow, fail or never return, in simulated time.
final class IssuerTests: XCTestCase, @unchecked Sendable {
    private static let never = 1_000_000

    /// Makes a callback that ignores its cancellation. `seconds` gets the number of the call, and `nil` makes it fail.
    @MainActor private func setIssuer(of world: World, seconds: @escaping @MainActor (Int) -> Int?) {
        var calls = 0
        world.issuer = {
            calls += 1
            guard let delay = seconds(calls) else { throw POSIXError(.EBUSY) }
            await withCheckedContinuation { done in
                _ = world.platform.schedule(after: .seconds(delay)) { done.resume() }
            }
            return "late"
        }
    }

    /// Restarts an app with an unsent message.
    @MainActor private func relaunch(seconds: @escaping @MainActor (Int) -> Int?) async throws -> World {
        let world = World()
        world.issuer = { "first" }
        await world.launch()
        try await world.chat.logIn()
        await settle()
        try await world.leaveUnsent("of Ann")
        world.node.secrets = []
        setIssuer(of: world, seconds: seconds)
        await world.launch()
        return world
    }

    @MainActor func testSlowCallbackConnects() async throws {
        let cases: [(name: String, connectsAt: Double, seconds: @MainActor (Int) -> Int?)] = [
            ("takes 35 s", 35, { _ in 35 }),
            ("takes 100 s", 100, { _ in 100 }),
            ("refuses a second call", 35, { $0 == 1 ? 35 : nil }),
            ("hangs once", 30, { $0 == 1 ? Self.never : 0 }),
            ("hangs for minutes", 151, { $0 <= 5 ? Self.never : 0 }),
        ]
        for (name, connectsAt, seconds) in cases {
            let world = try await relaunch(seconds: seconds)
            await world.wait(connectsAt - 1)
            XCTAssertEqual(world.chat.status, .offline, name)
            await world.wait(1)
            await settle()
            XCTAssertEqual(world.node.stored, ["of Ann"], name)
        }
    }

    @MainActor func testLoginCallsItsCallbackOnce() async throws {
        for (delay, want) in [(35, "ann after 35"), (Self.never, "offline after 120")] {
            let world = World()
            setIssuer(of: world) { $0 == 1 ? delay : 0 }
            await world.launch()
            var outcome = ""
            Task {
                do { try await world.chat.logIn() } catch let error as ChatError { outcome = error.code.rawValue }
                outcome += "\(world.chat.user ?? "") after \(world.platform.uptime.components.seconds)"
            }
            await world.wait(200)
            XCTAssertEqual(outcome, want)
        }
    }

    @MainActor func testLateTokenDoesNothingAfterAChangeOfTheUser() async throws {
        for next in [nil, "bob"] {
            let world = try await relaunch { _ in 60 }
            await world.wait(32)
            world.user = next ?? "ann"
            Task { try await next == nil ? world.chat.logOut() : world.chat.logIn(user: "bob", password: "x") }
            await world.wait(200)
            XCTAssertEqual(world.chat.user, next)
            XCTAssertEqual(world.node.secrets.filter { $0 == "CONNECT" }.count, next == nil ? 0 : 1)
            XCTAssertEqual(world.node.stored, [])
            XCTAssertFalse(world.store.contains("\"late\""))
        }
    }

    @MainActor func testLogoutEndsALoginThatWaitsForItsToken() async throws {
        let world = World()
        setIssuer(of: world) { _ in 35 }
        await world.launch()
        var code: ChatError.Code?
        Task {
            do { try await world.chat.logIn() } catch let error as ChatError { code = error.code }
        }
        await world.wait(32)
        Task { try await world.chat.logOut() }
        await world.wait(200)
        XCTAssertEqual(code, .offline)
        XCTAssertEqual(world.chat.status, .loggedOut)
        XCTAssertEqual(world.node.secrets, [])
    }

    @MainActor func testUploadWaitsForASlowCallback() async throws {
        let world = try await relaunch { _ in 35 }
        await world.wait(36)
        world.chat.pause()
        await world.wait(7200)
        var id: String?
        Task { id = try await world.chat.room("r").upload(Data(), name: "empty").id }
        await world.wait(36)
        XCTAssertEqual(id, "f")
    }
}
