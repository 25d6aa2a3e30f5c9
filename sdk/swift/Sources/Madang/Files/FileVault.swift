import Foundation

/// An attachment in the outbox, with the state of its upload.
struct WaitingFile: Codable {
    let name: String
    let size: Int
    /// The prefix of the keys of its pieces.
    let key: String
    /// `nil` in the store of an earlier release.
    let original: Bool?
    var progress = 0.0
    /// The id with which an interrupted upload continues.
    var upload: String?
    var uploaded: API.UploadedFile?

    var shown: PendingFile { PendingFile(name: name, size: size, progress: uploaded == nil ? progress : 1) }
    var withoutUpload: WaitingFile { WaitingFile(name: name, size: size, key: key, original: original) }
}

extension WaitingFile {
    @MainActor
    init(_ attachment: Attachment) {
        let key = FileVault.prefix + Storage.randomName()
        self.init(name: attachment.name, size: attachment.size, key: key, original: attachment.original)
    }
}

/// Stores the content of waiting files in pieces, so that no file has to fit in memory.
@MainActor
final class FileVault {
    static let prefix = "file-"
    /// In bytes; 256 kB in base64. Stored files depend on this size.
    private static let pieceSize = 192 << 10

    private let storage: Storage

    init(storage: Storage) { self.storage = storage }

    func copy(_ attachment: Attachment, to file: WaitingFile) async throws {
        for (key, range) in pieces(of: file) {
            try Task.checkCancellation()
            let piece = try await attachment.read(range)
            guard piece.count == range.count else {
                throw ChatError.invalid("The file \(file.name) does not have its size of \(file.size) bytes.")
            }
            try await storage.save(piece, as: key)
        }
    }

    func read(_ wanted: Range<Int>, of file: WaitingFile) async throws -> Data {
        var content = Data()
        for (key, range) in pieces(of: file) where range.overlaps(wanted) {
            guard let piece: Data = try await storage.load(key), piece.count == range.count else {
                throw ChatError.invalid("The store has lost the file \(file.name); discard the message and resend it.")
            }
            let part = wanted.clamped(to: range)
            content.append(piece.dropFirst(part.lowerBound - range.lowerBound).prefix(part.count))
        }
        return content
    }

    func delete(_ files: [WaitingFile]) async throws {
        for piece in files.flatMap({ pieces(of: $0) }) { try await storage.delete(piece.key) }
    }

    /// Deletes the pieces that a kill has left without an item of the outbox.
    func deleteAll(among keys: [String], except files: [WaitingFile]) async throws {
        let used = Set(files.flatMap { pieces(of: $0) }.map(\.key))
        for key in keys where key.hasPrefix(Self.prefix) && !used.contains(key) { try await storage.delete(key) }
    }

    private func pieces(of file: WaitingFile) -> [(key: String, range: Range<Int>)] {
        stride(from: 0, to: file.size, by: Self.pieceSize).map {
            ("\(file.key).\($0 / Self.pieceSize)", $0..<min($0 + Self.pieceSize, file.size))
        }
    }
}
