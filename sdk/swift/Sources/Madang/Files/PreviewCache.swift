import Foundation

/// Keeps the previews of pictures in the store, and evicts the least recently used ones.
@MainActor
final class PreviewCache {
    private static let prefix = "preview-"
    /// The max stored bytes of all previews.
    private static let capacity = 16_000_000

    private struct Preview: Codable, Equatable {
        let room: String
        let file: String
        let key: String
        /// The stored bytes, in base64.
        let size: Int
        let expiresAt: Int?
    }

    private let storage: Storage
    private let index: Saved<[Preview]>
    private let queue = SerialQueue()
    /// The least recently used one is first. A new order alone is not worth a write.
    private var previews: [Preview]

    init(storage: Storage, keys: [String]) async throws {
        self.storage = storage
        index = try await Saved("previews", in: storage, default: [])
        let (stored, listed) = (Set(keys), Set(index.value.map(\.key)))
        previews = index.value.filter { stored.contains($0.key) }
        for key in keys where key.hasPrefix(Self.prefix) && !listed.contains(key) { try await storage.delete(key) }
    }

    var rooms: Set<String> { Set(previews.map(\.room)) }
    var firstExpiry: Int? { previews.compactMap(\.expiresAt).min() }

    func read(_ file: String, in room: String) async throws -> Data? {
        guard let position = previews.firstIndex(where: { $0.file == file && $0.room == room }) else { return nil }
        let preview = previews.remove(at: position)
        previews.append(preview)
        return try await storage.load(preview.key)
    }

    func add(_ content: Data, of file: String, in message: API.Entry) async throws {
        let added = Preview(
            room: message.room, file: file, key: Self.prefix + Storage.randomName(), size: (content.count + 2) / 3 * 4,
            expiresAt: message.expiresAt)
        guard added.size <= Self.capacity else { return }
        try await queue.run {
            try await delete(previews.filter { $0.file == file && $0.room == added.room })
            while previews.reduce(added.size, { $0 + $1.size }) > Self.capacity { try await delete([previews[0]]) }
            try await storage.save(content, as: added.key)
            previews.append(added)
            try await index.save(previews)
        }
    }

    /// Deletes the expired previews and, in each room of `used`, those of all other files.
    func keepOnly(_ used: [String: Set<String>], unexpiredAt now: Int) async throws {
        let unused = previews.filter { used[$0.room]?.contains($0.file) == false || $0.expiresAt ?? .max <= now }
        guard !unused.isEmpty else { return }
        try await queue.run {
            try await delete(unused)
            try await index.save(previews)
        }
    }

    private func delete(_ chosen: [Preview]) async throws {
        for preview in chosen {
            try await storage.delete(preview.key)
            previews.removeAll { $0.key == preview.key }
        }
    }
}
