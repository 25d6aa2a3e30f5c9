import XCTest

@testable import Madang

private let story = try! readJSON("story/story.json")

/// Plays the story with each kind of entry, event and result, and its malformed entries.
final class StoryTests: XCTestCase, @unchecked Sendable {
    func testResultsLoseNoField() throws {
        func expect(_ kept: JSON, toHave sent: JSON, at path: String) {
            switch sent {
            case .null: break
            case .object(let fields):
                for (key, value) in fields { expect(kept[key], toHave: value, at: "\(path).\(key)") }
            case .array(let items):
                XCTAssertEqual(kept.array?.count, items.count, path)
                for (own, item) in zip(kept.array ?? [], items) { expect(own, toHave: item, at: path) }
            default: XCTAssertEqual(kept, sent, path)
            }
        }
        for (name, type) in resultTypes {
            let results = story["calls"].array!.filter { $0["name"].string == name }.map { $0["result"] }
            XCTAssertNotEqual(results, [], name)
            for result in results { expect(json(try result.decode(as: type)), toHave: result, at: name) }
        }
    }

    @MainActor func testRoomHasTheMessagesOfItsHistory() async throws {
        for (id, recorded) in story["rooms"].object! {
            let world = World()
            world.clockError = world.platform.now - recorded["entries"].array![0]["ts"].int!
            world.results["history"] = { _ in recorded["history"]["chat"] }
            let room = try await world.logIn(room: id)
            XCTAssertEqual(json(room.messages.map(\.entry)), recorded["history"]["chat"]["messages"], id)
        }
    }

    @MainActor func testLiveEntriesGiveTheMessagesOfTheHistory() async throws {
        for (id, recorded) in story["rooms"].object! {
            let entries = try recorded["entries"].decode(as: [API.Entry].self).sorted { $0.seq < $1.seq }
            let world = World()
            (world.user, world.clockError) = (story["reader"].string!, world.platform.now - entries.last!.ts)
            world.results["history"] = { $0["after"] == .null ? [:] : recorded["history"]["chat"] }
            let room = try await world.logIn(room: id)
            for entry in entries { world.socket.publish("chat/rooms/\(id)/msg/\(entry.type)", json(entry)) }
            for topic in ["chat/me/threads", "chat/rooms/\(id)/tally"] {
                for event in story["events"].array! where event["topic"].string == topic {
                    world.socket.publish(topic, event["payload"])
                }
            }
            await world.wait(1)
            // No entry announces that the deletion of a user has rewritten the history. Imported reactions have none.
            let rewritten = try recorded["history"]["log"].decode(as: API.Page.self).messages
                .filter { $0.from.user == "deleted~" || $0.meta?["import_id"].string != nil }.map(\.seq)
            let comparable = { (all: [API.Entry]) in
                all.filter { $0.seq >= entries[0].seq && !rewritten.contains($0.seq) }.map(withoutFieldsOfPages)
            }
            let paged = comparable(try recorded["history"]["chat"]["messages"].decode())
            let live = comparable(room.messages.map(\.entry))
            XCTAssertEqual(live.map(\.seq), paged.map(\.seq), id)
            for (got, want) in zip(live, paged) { XCTAssertEqual(got, want, id) }
        }
    }

    @MainActor func testEventsKeepTheListOfRooms() async throws {
        let world = World()
        (world.user, world.clockError) = (story["reader"].string!, world.platform.now)
        var rooms = [try await world.logIn()]
        for id in story["rooms"].object!.keys { rooms.append(try await world.chat.room(id)) }
        for event in story["events"].array! {
            let payload = event["payload"]
            world.socket.publish(event["topic"].string!, payload)
            await settle()
            XCTAssertEqual(world.chat.status, .online, "\(event)")
            guard event["topic"] == "chat/me/rooms" else { continue }
            let row: API.ListedRoom? = payload["removed"] == true ? nil : try payload.decode()
            XCTAssertEqual(world.chat.rooms.first { $0.room == payload["room"].string }, row)
        }
        XCTAssertEqual(rooms.filter { !$0.isCurrent }.map(\.id), [])
    }

    @MainActor func testMalformedEntriesHideNoOthers() async throws {
        let entries = try readJSON("story/malformed.json").array!
        let paged = World()
        paged.rooms = [.null, ["room": "r", "last": ["from": 7]]]
        paged.results["history"] = { _ in
            ["messages": json(entries.filter { !["reaction", "system"].contains($0["type"]) })]
        }
        var rooms = [try await paged.logIn()]
        XCTAssertEqual(paged.chat.rooms.map(\.room), ["r"])

        let live = World()
        rooms.append(try await live.logIn())
        for entry in entries { live.socket.publish("chat/rooms/r/msg/text", entry) }

        let synced = World()
        synced.results["history"] = { _ in ["messages": [entries[0]], "head": 1] }
        synced.results["sync"] = { _ in ["rooms": [["messages": .array(entries), "gap": false, "live": true]]] }
        rooms.append(try await synced.logIn())
        synced.socket.drop()
        await synced.wait(1)
        XCTAssertEqual(rooms.map { $0.messages.map(\.text) }, Array(repeating: ["first", "last"], count: 3))
    }

    @MainActor func testAnyPayloadOnAnyTopicKeepsTheConnection() async throws {
        let world = World()
        let room = try await world.logIn()
        let topics =
            ["", "me", "rooms", "rooms/r", "users/bob/presence"]
            + "reply ack error rooms read threads sync changes node".split(separator: " ").map { "me/\($0)" }
            + "msg head live tally presence occupancy receipts meta stream".split(separator: " ").map {
                "rooms/r/\($0)"
            }
        let payloads: [JSON] = [
            "", "{", .null, [1], ["room": "r", "seq": 1, "offset": -1, "text": "x", "mode": 1, "reactions": ["x": 1]],
        ]
        for topic in topics {
            for payload in payloads { world.socket.publish("chat/\(topic)", payload) }
        }
        await settle()
        XCTAssertTrue(room.isCurrent)
    }
}

/// Removes the fields that live entries do not update, on purpose.
private func withoutFieldsOfPages(_ original: API.Entry) -> API.Entry {
    var entry = original
    entry.replies = nil  // The SDK counts the replies in threads, but no quotes.
    if entry.deleted == true { entry.from = API.Sender(user: entry.from.user) }  // A deletion keeps the name.
    return entry
}
