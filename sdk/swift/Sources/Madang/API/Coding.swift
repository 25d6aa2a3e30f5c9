import Foundation

extension Encodable {
    func encoded() throws -> Data {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return try encoder.encode(self)
    }
}

extension Data {
    func decoded<Value: Decodable>(as type: Value.Type = Value.self) throws -> Value {
        try JSONDecoder().decode(type, from: self)
    }
}

struct FieldName: CodingKey {
    let stringValue: String
    var intValue: Int? { nil }

    init(stringValue: String) { self.stringValue = stringValue }
    init?(intValue: Int) { nil }
}

/// Encodes as an object with the fields that are not `nil`.
struct Fields: Encodable, Sendable, ExpressibleByDictionaryLiteral {
    var values: [String: any Encodable & Sendable] = [:]

    init(dictionaryLiteral fields: (String, (any Encodable & Sendable)?)...) {
        for (name, value) in fields { values[name] = value }
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: FieldName.self)
        for (name, value) in values { try container.encode(value, forKey: FieldName(stringValue: name)) }
    }
}

/// Decodes a malformed value as `nil`, so that it hides none of its neighbours.
struct Lenient<Value: Decodable>: Decodable {
    let value: Value?

    init(from decoder: any Decoder) { value = try? Value(from: decoder) }
}

/// Reads the fields of a generated type. A missing field is `nil`, and a field of another type throws.
struct FieldReader {
    private let container: KeyedDecodingContainer<FieldName>

    init(_ decoder: any Decoder) throws { container = try decoder.container(keyedBy: FieldName.self) }

    func value<Value: Decodable>(_ name: String, _ type: Value.Type) throws -> Value? {
        try container.decodeIfPresent(type, forKey: FieldName(stringValue: name))
    }

    /// Leaves out the malformed items.
    func list<Item: Decodable>(_ name: String, _ type: [Item].Type) throws -> [Item]? {
        try value(name, [Lenient<Item>].self)?.compactMap(\.value)
    }

    /// Takes a malformed value for a missing one.
    func lenient<Value: Decodable>(_ name: String, _ type: Value.Type) throws -> Value? {
        try value(name, Lenient<Value>.self)?.value
    }
}
