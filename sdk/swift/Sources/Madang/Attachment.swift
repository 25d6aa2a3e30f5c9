import Foundation

/// A file for ``Room/sendFiles(_:draft:)``.
public struct Attachment: Sendable {
    public let name: String
    /// The size in bytes.
    public let size: Int
    /// Keeps the metadata of a photo or video. Without it, the node refuses one whose location it cannot remove.
    public let original: Bool

    let read: @Sendable (Range<Int>) async throws -> Data

    /// Streams the content from your own source. `read` gets consecutive ranges, and must return exactly those bytes.
    public init(
        name: String, size: Int, original: Bool = false, read: @escaping @Sendable (Range<Int>) async throws -> Data
    ) {
        (self.name, self.size, self.original, self.read) = (name, max(size, 0), original, read)
    }

    public init(name: String, content: Data, original: Bool = false) {
        self.init(name: name, size: content.count, original: original) {
            content.dropFirst($0.lowerBound).prefix($0.count)
        }
    }

    /// Streams a file from the disk. You can delete the file when `sendFiles` has returned.
    public init(name: String? = nil, file: URL, original: Bool = false) throws {
        let size = try Self.using(file) { try $0.seekToEnd() }
        self.init(name: name ?? file.lastPathComponent, size: Int(size), original: original) { range in
            try Self.using(file) { handle in
                try handle.seek(toOffset: UInt64(range.lowerBound))
                return try handle.read(upToCount: range.count) ?? Data()
            }
        }
    }

    private static func using<Value>(_ file: URL, _ operation: (FileHandle) throws -> Value) throws -> Value {
        let handle = try FileHandle(forReadingFrom: file)
        defer { try? handle.close() }
        return try operation(handle)
    }
}

/// An attachment of a message that waits in the outbox.
public struct PendingFile: Equatable, Sendable {
    public let name: String
    /// The size in bytes.
    public let size: Int
    /// The uploaded share, from 0 to 1.
    public let progress: Double

    public init(name: String, size: Int, progress: Double = 0) {
        (self.name, self.size, self.progress) = (name, size, progress)
    }
}
