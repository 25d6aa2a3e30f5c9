import Foundation

/// The packets of MQTT 5 that the SDK sends.
enum ClientPacket: Equatable {
    case connect(clientID: String, token: String)
    /// A packet without an id has QoS 0.
    case publish(id: Int?, topic: String, payload: Data)
    case puback(id: Int)
    case subscribe(id: Int, filter: String)
    case unsubscribe(id: Int, filter: String)
    case ping
    case disconnect

    static let keepAliveSeconds = 60

    var bytes: [UInt8] {
        let noProperties: [UInt8] = [0]
        switch self {
        case .connect(let clientID, let token):
            let version: UInt8 = 5
            let cleanWithPassword: UInt8 = 0xC2
            let features = ["lineage", "changes", "time"].flatMap { [Properties.userID] + string($0) + string("on") }
            return packet(
                0x10, string("MQTT"), [version, cleanWithPassword], uint16(Self.keepAliveSeconds),
                varint(features.count), features, string(clientID), string("-"), string(token))
        case .publish(let id, let topic, let payload):
            return packet(id == nil ? 0x30 : 0x32, string(topic), id.map(uint16) ?? [], noProperties, Array(payload))
        case .puback(let id): return packet(0x40, uint16(id))
        case .subscribe(let id, let filter): return packet(0x82, uint16(id), noProperties, string(filter), [1])
        case .unsubscribe(let id, let filter): return packet(0xA2, uint16(id), noProperties, string(filter))
        case .ping: return packet(0xC0)
        case .disconnect: return packet(0xE0)
        }
    }

    private func packet(_ header: UInt8, _ parts: [UInt8]...) -> [UInt8] {
        let body = parts.reduce([], +)
        return [header] + varint(body.count) + body
    }

    private func uint16(_ value: Int) -> [UInt8] { [value >> 8, value].map { UInt8(truncatingIfNeeded: $0) } }
    private func string(_ text: String) -> [UInt8] { uint16(text.utf8.count) + text.utf8 }

    private func varint(_ value: Int) -> [UInt8] {
        value < 0x80 ? [UInt8(value)] : [UInt8(value & 0x7F | 0x80)] + varint(value >> 7)
    }
}

/// The packets of MQTT 5 that the SDK receives.
enum ServerPacket: Equatable {
    case connack(reason: Int, Properties)
    case publish(id: Int?, topic: String, payload: Data)
    case puback(id: Int, reason: Int, Properties)
    case disconnect(reason: Int, Properties)
    /// A SUBACK, UNSUBACK or PINGRESP only shows that the connection works.
    case other
}

struct Properties: Equatable {
    static let userID: UInt8 = 0x26

    var reasonString: String?
    var serverReference = ""
    var receiveMaximum = Int(UInt16.max)
    var maximumPacketSize = Int.max
    var keepAliveSeconds = ClientPacket.keepAliveSeconds
    var user: [String: String] = [:]
}

enum ReasonCode {
    static let firstError = 0x80
    static let useAnotherServer = 0x9C
    static let serverMoved = 0x9D
    static let refusedLogin = [0x86, 0x87, 0x8A]
    static let busy = [0x89, 0x97, 0x9F]
}

/// Turns the bytes of one connection into packets, wherever the network has split them.
struct PacketDecoder {
    private var buffer: [UInt8] = []

    mutating func decode(_ bytes: some Sequence<UInt8>) throws -> [ServerPacket] {
        buffer += bytes
        var packets: [ServerPacket] = []
        var start = 0
        while start < buffer.count {
            var reader = ByteReader(rest: buffer[(start + 1)...])
            let lacksLength = reader.rest.count < 4 && reader.rest.allSatisfy { $0 >= 0x80 }
            if lacksLength { break }
            let length = try reader.varint()
            if reader.rest.count < length { break }
            var body = ByteReader(rest: try reader.take(length))
            packets.append(try body.packet(header: buffer[start]))
            start = reader.rest.startIndex
        }
        buffer.removeFirst(start)
        return packets
    }
}

private struct ByteReader {
    private static let malformed = ChatError.offline("it has sent a malformed packet")

    var rest: ArraySlice<UInt8>

    mutating func packet(header: UInt8) throws -> ServerPacket {
        switch header >> 4 {
        case 2:
            _ = try take(1)
            return try .connack(reason: reason(), properties())
        case 3:
            let topic = try string()
            let id = header & 0x06 == 0 ? nil : try number(2)
            _ = try take(varint())
            return .publish(id: id, topic: topic, payload: rest.withUnsafeBytes { Data($0) })
        case 4: return try .puback(id: number(2), reason: reason(), properties())
        case 9, 11, 13: return .other
        case 14: return try .disconnect(reason: reason(), properties())
        default: throw Self.malformed
        }
    }

    /// Reads the properties that a CONNACK, PUBACK or DISCONNECT can have (MQTT 5, section 2.2.2.2).
    private mutating func properties() throws -> Properties {
        var found = Properties()
        var reader = ByteReader(rest: rest.isEmpty ? [] : try take(varint()))
        while let id = reader.rest.popFirst() {
            switch id {
            case 0x13: found.keepAliveSeconds = try reader.number(2)
            case 0x1C: found.serverReference = try reader.string()
            case 0x1F: found.reasonString = try reader.string()
            case 0x21: found.receiveMaximum = try reader.number(2)
            case 0x27: found.maximumPacketSize = try reader.number(4)
            case Properties.userID:
                let name = try reader.string()
                found.user[name] = try reader.string()
            case 0x24, 0x25, 0x28, 0x29, 0x2A: _ = try reader.take(1)
            case 0x22: _ = try reader.take(2)
            case 0x11: _ = try reader.take(4)
            case 0x12, 0x15, 0x16, 0x1A: _ = try reader.string()
            default: throw Self.malformed
            }
        }
        return found
    }

    mutating func take(_ count: Int) throws -> ArraySlice<UInt8> {
        guard count <= rest.count else { throw Self.malformed }
        defer { rest = rest.dropFirst(count) }
        return rest.prefix(count)
    }

    mutating func varint() throws -> Int {
        var value = 0
        for shift in [0, 7, 14, 21] {
            let byte = try number(1)
            value |= (byte & 0x7F) << shift
            if byte < 0x80 { return value }
        }
        throw Self.malformed
    }

    private mutating func reason() -> Int { Int(rest.popFirst() ?? 0) }
    private mutating func number(_ size: Int) throws -> Int { try take(size).reduce(0) { $0 << 8 | Int($1) } }
    private mutating func string() throws -> String { String(decoding: try take(number(2)), as: UTF8.self) }
}
