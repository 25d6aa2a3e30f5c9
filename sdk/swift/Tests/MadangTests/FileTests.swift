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

    @MainActor func testFullDiskDelaysAWaitingFileButKeepsTheConnection() async throws {
        let world = World()
        let room = try await world.logIn()
        await world.chat.pause().value
        try await sendPhoto("photo", to: room)
        world.store.changesLeft = 0
        world.chat.resume()
        await world.wait(100)
        XCTAssertEqual(world.chat.status, .online)
        XCTAssertEqual(world.platform.sockets.count, 2)
        XCTAssertEqual(world.node.stored, [])
        world.store.changesLeft = .max
        await world.wait(40)
        XCTAssertEqual(world.node.stored, ["photo"])
    }

    @MainActor func testFaultOfTheNodeDoesNotRefuseAFile() async throws {
        let world = World()
        let room = try await world.logIn()
        failNextUpload(in: world, code: "internal", status: 500)
        try await sendPhoto("photo", to: room)
        await world.wait(40)
        XCTAssertEqual(world.node.stored, ["photo"])
    }

    @MainActor func testRetriedFileKeepsItsPlaceBeforeARunningUpload() async throws {
        let world = World()
        let room = try await world.logIn()
        let respond = world.platform.onRequest
        world.platform.onRequest = { request in
            try await world.platform.sleep(for: .seconds(5))
            return try await respond(request)
        }
        failNextUpload(in: world, code: "forbidden", status: 403)
        try await sendPhoto("first", to: room)
        try await sendPhoto("second", to: room)
        await world.wait(1)
        try await room.retry(room.messages[0])
        await world.wait(20)
        XCTAssertEqual(world.node.stored, ["first", "second"])
    }

    @MainActor func testRetryOfATooOldMessageUploadsAgain() async throws {
        let world = World()
        let room = try await world.logIn()
        world.socket.onPacket = { _ in }
        try await sendPhoto("photo", to: room)
        await world.wait(1)
        await world.launch(hoursLater: 73)
        await world.wait(1)
        let reopened = try await world.chat.room("r")
        XCTAssertTrue(reopened.messages[0].isRefused)
        await world.chat.pause().value
        try await reopened.retry(reopened.messages[0])
        XCTAssertEqual(reopened.messages[0].uploads.map(\.progress), [0])
        world.chat.resume()
        await world.wait(10)
        XCTAssertEqual(world.node.stored, ["photo"])
    }

    @MainActor func testElevenFilesAreRefusedBeforeTheyAreCopied() async throws {
        let world = World()
        let room = try await world.logIn()
        let files = Array(repeating: Attachment(name: "a", content: Data([1])), count: 11)
        do {
            try await room.sendFiles(files)
            XCTFail("The outbox has accepted the files.")
        } catch ChatError.Code.badPayload {}
        XCTAssertEqual(world.store.keys().filter { $0.contains(".file-") }, [])
    }

    @MainActor private func sendPhoto(_ text: String, to room: Room) async throws {
        try await room.sendFiles([Attachment(name: "a", content: Data([1]))], draft: Draft(text))
    }

    @MainActor private func failNextUpload(in world: World, code: String, status: Int) {
        let respond = world.platform.onRequest
        world.platform.onRequest = { request in
            guard request.isUpload else { return try await respond(request) }
            world.platform.onRequest = respond
            return HTTPResponse(status: status, body: try object(["code": code, "status": status]).encoded())
        }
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
