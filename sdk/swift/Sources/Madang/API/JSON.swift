import Foundation

/// Any JSON value. Other users can send any shape, so each accessor returns `nil` for a value of another type.
public enum JSON: Hashable, Sendable {
    case null
    case bool(Bool)
    case int(Int)
    case double(Double)
    case string(String)
    case array([JSON])
    case object([String: JSON])

    public var bool: Bool? { if case .bool(let value) = self { value } else { nil } }
    public var int: Int? { if case .int(let value) = self { value } else { nil } }
    public var double: Double? { if case .double(let value) = self { value } else { int.map(Double.init) } }
    public var string: String? { if case .string(let value) = self { value } else { nil } }
    public var array: [JSON]? { if case .array(let value) = self { value } else { nil } }
    public var object: [String: JSON]? { if case .object(let value) = self { value } else { nil } }

    /// Returns a field of an object, or `null` if there is none.
    public subscript(key: String) -> JSON { object?[key] ?? .null }

    /// Converts a value of your own type.
    public init(encoding value: some Encodable) throws { self = try value.encoded().decoded() }

    /// Converts the value to your own type.
    public func decode<Value: Decodable>(as type: Value.Type = Value.self) throws -> Value { try encoded().decoded() }

    /// Estimates the bytes that the value takes in memory.
    var size: Int {
        let overhead = 16
        return switch self {
        case .string(let text): overhead + text.utf8.count
        case .array(let items): items.reduce(overhead) { $0 + $1.size }
        case .object(let fields): fields.reduce(overhead) { $0 + $1.key.utf8.count + $1.value.size }
        default: overhead
        }
    }
}

extension JSON: Codable {
    public init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        if let value = try? container.decode(String.self) {
            self = .string(value)
        } else if let value = try? container.decode([String: JSON].self) {
            self = .object(value)
        } else if let value = try? container.decode(Double.self) {
            let isWhole = Int(exactly: value) != nil
            self = (isWhole ? try? .int(container.decode(Int.self)) : nil) ?? .double(value)
        } else if let value = try? container.decode(Bool.self) {
            self = .bool(value)
        } else {
            self = (try? .array(container.decode([JSON].self))) ?? .null
        }
    }

    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        switch self {
        case .null: try container.encodeNil()
        case .bool(let value): try container.encode(value)
        case .int(let value): try container.encode(value)
        case .double(let value): try container.encode(value)
        case .string(let value): try container.encode(value)
        case .array(let value): try container.encode(value)
        case .object(let value): try container.encode(value)
        }
    }
}

extension JSON: ExpressibleByBooleanLiteral, ExpressibleByIntegerLiteral, ExpressibleByFloatLiteral,
    ExpressibleByStringInterpolation, ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral
{
    public init(booleanLiteral value: Bool) { self = .bool(value) }
    public init(integerLiteral value: Int) { self = .int(value) }
    public init(floatLiteral value: Double) { self = .double(value) }
    public init(stringLiteral value: String) { self = .string(value) }
    public init(arrayLiteral items: JSON...) { self = .array(items) }
    public init(dictionaryLiteral fields: (String, JSON)...) { self = .object(Dictionary(fields) { $1 }) }
}
