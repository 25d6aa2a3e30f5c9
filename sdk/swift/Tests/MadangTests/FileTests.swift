import XCTest

@testable import Madang

/// Waiting files and cached previews.
final class FileTests: XCTestCase, @unchecked Sendable {
    @MainActor func testLaunchDeletesThePiecesOfAKilledCopy() async throws {
        let world = World()
        let room = try await world.logIn()
        await world.chat.pause().value
        let content = Data((0..<400_000).map { UInt8($0 % 251) })
        try await room.sendFiles([Attachment(name: "kept", content: content)], draft: Draft("kept"))
        world.store.changesLeft = 2
        try? await room.sendFiles([Attachment(name: "killed", content: content)])
        XCTAssertEqual(world.store.keys().filter { $0.contains(".file-") }.count, 5)

        (world.store.changesLeft, world.node.isDown) = (.max, true)
        await world.launch()
        XCTAssertEqual(world.store.keys().filter { $0.contains(".file-") }.count, 3)
        let reopened = try await world.chat.room("r")
        XCTAssertEqual(reopened.messages.map(\.uploads), [[PendingFile(name: "kept", size: 400_000)]])
        let read = try await reopened.readPending(reopened.messages[0], index: 0)
        XCTAssertEqual(read, content)
    }

    @MainActor func testRetryUploadsAgainIfTheNodeHasDroppedTheFile() async throws {
        let world = World()
        let room = try await world.logIn()
        let (respond, serve) = (world.platform.onRequest, world.socket.onPacket)
        var uploads = 0
        world.platform.onRequest = { request in
            if request.isUpload { uploads += 1 }
            return try await respond(request)
        }
        world.socket.onPacket = { packet in
            guard uploads == 1, case .publish(_, _, let payload) = packet else { return serve(packet) }
            let envelope: JSON = try! payload.decoded()
            XCTAssertEqual(envelope["files"], ["f"])
            world.socket.publish("chat/me/error", ["cid": envelope["cid"], "code": "not_found", "status": 404])
        }
        try await room.sendFiles([Attachment(name: "a", content: Data([1]))], draft: Draft("photo"))
        await world.wait(1)
        XCTAssertTrue(room.messages[0].isRefused)
        world.socket.onPacket = serve
        try await room.retry(room.messages[0])
        await world.wait(1)
        XCTAssertEqual(uploads, 2)
        XCTAssertEqual(world.node.stored, ["photo"])
        XCTAssertEqual(world.store.keys().filter { $0.contains(".file-") }, [])
    }

    @MainActor func testCacheEvictsTheLeastRecentlyUsedPreviewAndExpiredOnes() async throws {
        let store = FailingStore()
        let cache = try await PreviewCache(storage: Storage(store, queue: SerialQueue()), keys: [])
        let content = Data(count: 5_000_000)
        try await cache.add(content, of: "used", in: API.Entry(room: "a"))
        try await cache.add(content, of: "unused", in: API.Entry(room: "b"))
        _ = try await cache.read("used", in: "a")
        try await cache.add(content, of: "brief", in: API.Entry(room: "c", ttl: 1))
        XCTAssertEqual(cache.rooms, ["a", "c"])
        try await cache.keepOnly([:], unexpiredAt: 1000)
        XCTAssertEqual(cache.rooms, ["a"])
        XCTAssertEqual(store.values.count, 2)
    }
}
