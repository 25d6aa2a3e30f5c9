import Foundation

/// The keys of a store that share a prefix, with values in JSON. Operations reach the store in the order of the calls.
@MainActor
final class Storage {
    /// A closed storage refuses changes, so that late work of a user leaves nothing behind after a logout.
    var isClosed = false

    private let store: any Store
    private let prefix: String
    private let queue: SerialQueue

    init(_ store: any Store, prefix: String = "", queue: SerialQueue) {
        (self.store, self.prefix, self.queue) = (store, prefix, queue)
    }

    static func randomName() -> String { String(UInt64.random(in: 0 ... .max), radix: 36) }

    func section(_ name: String) -> Storage { Storage(store, prefix: "\(prefix)\(name).", queue: queue) }

    func keys() async throws -> [String] {
        let all = try await queue.run { try await store.keys() }
        return all.filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }
    }

    /// Takes a damaged value for a missing one.
    func load<Value: Decodable & Sendable>(_ key: String) async throws -> Value? {
        let data = try await queue.run { try await store.read(prefix + key) }
        return try? data?.decoded()
    }

    func save(_ value: some Encodable, as key: String) async throws {
        if isClosed { throw ChatError.loggedOut }
        let data = try value.encoded()
        try await queue.run { try await store.write(data, to: prefix + key) }
    }

    func delete(_ key: String) async throws {
        if isClosed { throw ChatError.loggedOut }
        try await queue.run { try await store.delete(prefix + key) }
    }

    func clear() async throws {
        for key in try await keys() { try await delete(key) }
    }
}

/// One stored value, which is written only when it has changed.
@MainActor
final class Saved<Value: Codable & Equatable & Sendable> {
    private(set) var value: Value
    private let storage: Storage
    private let key: String

    init(_ key: String, in storage: Storage, default initial: Value) async throws {
        (self.key, self.storage) = (key, storage)
        value = try await storage.load(key) ?? initial
    }

    func save(_ next: Value) async throws {
        guard next != value else { return }
        try await storage.save(next, as: key)
        value = next
    }
}
