/// Stores a long list in small parts, so that a change writes only its own part.
///
/// A store has no transactions. So a changed part gets a new key, and the write of the index commits it.
/// After a kill at any moment, the store has either the old list or the new one, each with its own header.
@MainActor
final class SavedList<Header: Codable & Equatable & Sendable, Item: Codable & Equatable & Sendable> {
    private struct Index: Codable, Equatable {
        var header: Header?
        /// Has the version of each part, by the number of the part.
        var versions: [Int: Int] = [:]
    }

    let key: String

    private let storage: Storage
    private let index: Saved<Index>
    private var parts: [Int: [Item]] = [:]
    private var storedKeys: Set<String>

    /// `keys` are those of the storage. They show the parts that a kill has left outside the index.
    init(_ key: String, in storage: Storage, keys: [String]) async throws {
        (self.key, self.storage) = (key, storage)
        storedKeys = Set(keys.filter { $0.hasPrefix("\(key).") })
        index = try await Saved(key, in: storage, default: Index())
        try await deleteUnusedParts()
    }

    var header: Header? { index.value.header }

    /// Returns `nil` if a part is missing or damaged.
    func load() async throws -> [Item]? {
        var items: [Item] = []
        for (number, version) in index.value.versions {
            guard let part: [Item] = try await storage.load(partKey(number, version)) else { return nil }
            parts[number] = part
            items += part
        }
        return items
    }

    /// Frees the copy by which `save` finds the changed parts.
    func unload() { parts = [:] }

    func save(_ next: [Int: [Item]], header: Header) async throws {
        var versions = index.value.versions.filter { next[$0.key] != nil }
        for (number, items) in next where items != parts[number] {
            let version = versions[number, default: 0] + 1
            versions[number] = version
            storedKeys.insert(partKey(number, version))
            try await storage.save(items, as: partKey(number, version))
        }
        try await index.save(Index(header: header, versions: versions))
        parts = next
        try await deleteUnusedParts()
    }

    func delete() async throws {
        parts = [:]
        for key in storedKeys + [key] { try await storage.delete(key) }
    }

    private func partKey(_ number: Int, _ version: Int) -> String { "\(key).\(number)-\(version)" }

    private func deleteUnusedParts() async throws {
        for unused in storedKeys.subtracting(index.value.versions.map(partKey)) {
            try await storage.delete(unused)
            storedKeys.remove(unused)
        }
    }
}
