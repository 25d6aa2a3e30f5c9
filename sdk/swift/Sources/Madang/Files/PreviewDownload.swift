import Foundation

extension Connection {
    /// Up to this size in bytes, a picture without a preview serves as its own.
    private static let largestPlainPicture = 256 << 10

    /// Returns `nil` if the file or its preview does not exist. `file` is `nil` if its message is not loaded.
    func downloadPreview(_ id: String, described file: API.EntryFilesItem?, in room: String) async throws -> Data? {
        var path = "/rooms/\(room.urlEncoded)/files/\(id.urlEncoded)"
        if let file, file.thumb != true {
            guard file.type.hasPrefix("image/"), file.size <= Self.largestPlainPicture else { return nil }
        } else {
            path += "/thumb"
        }
        _ = try await online()
        do {
            return try await authorized { [path] in try await login.http.download(path, token: $0) }
        } catch ChatError.Code.notFound {
            return nil
        }
    }
}
