import XCTest

@testable import Madang

final class CodecTests: XCTestCase {
    private let long = [UInt8](repeating: 0x80, count: 130)

    private var samples: [(bytes: [UInt8], packet: ServerPacket)] {
        let properties = Properties(receiveMaximum: 256, maximumPacketSize: 65536, user: ["a": "b"])
        return [
            (
                [0x20, 20, 0, 0, 17, 0x21, 1, 0, 0x27, 0, 1, 0, 0, 0x2A, 0, 0x26, 0, 1, 0x61, 0, 1, 0x62],
                .connack(reason: 0, properties)
            ),
            ([0x90, 4, 0, 1, 0, 1], .other),
            ([0x31, 4, 0, 1, 0x74, 0], .publish(id: nil, topic: "t", payload: Data())),
            ([0x32, 0x8A, 1, 0, 1, 0x74, 1, 2, 2, 1, 1] + long, .publish(id: 258, topic: "t", payload: Data(long))),
            ([0x40, 2, 0, 7], .puback(id: 7, reason: 0, Properties())),
            ([0x40, 3, 0, 8, 0x87], .puback(id: 8, reason: 0x87, Properties())),
            ([0xD0, 0], .other),
            ([0xE0, 6, 0x9C, 4, 0x1C, 0, 1, 0x73], .disconnect(reason: 0x9C, Properties(serverReference: "s"))),
        ]
    }

    func testEverySplitGivesTheSamePackets() throws {
        let (bytes, want) = (samples.flatMap(\.bytes), samples.map(\.packet))
        var splits = [bytes.map { [$0][...] }]
        for first in bytes.indices {
            for second in first..<bytes.count {
                splits.append([bytes[..<first], bytes[first..<second], bytes[second...]])
            }
        }
        for parts in splits {
            var decoder = PacketDecoder()
            XCTAssertEqual(try parts.flatMap { try decoder.decode($0) }, want)
        }
    }

    func testDamagedBytesThrowOnlyAChatError() {
        for (bytes, _) in samples {
            for index in bytes.indices.prefix(22) {
                for value in UInt8.min...UInt8.max {
                    var (decoder, damaged) = (PacketDecoder(), bytes)
                    damaged[index] = value
                    do { _ = try decoder.decode(damaged) } catch {
                        XCTAssertEqual((error as? ChatError)?.code, .offline)
                    }
                }
            }
        }
        var decoder = PacketDecoder()
        XCTAssertThrowsError(try decoder.decode([0x30, 0x80, 0x80, 0x80, 0x80]))
    }

    func testLengthsAtTheirLimits() {
        let lengths: [Int: [UInt8]] = [127: [0x7F], 128: [0x80, 1], 16383: [0xFF, 0x7F], 16384: [0x80, 0x80, 1]]
        for (length, encoded) in lengths {
            let payload = Data(count: length - 8)
            let header: [UInt8] = [0x32] + encoded + [0, 3, 0xEB, 0xB0, 0xA9, 1, 2, 0]
            XCTAssertEqual(ClientPacket.publish(id: 258, topic: "방", payload: payload).bytes, header + Array(payload))
        }
    }
}
