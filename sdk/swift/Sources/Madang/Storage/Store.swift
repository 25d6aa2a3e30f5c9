import Foundation

/// Keeps values across restarts. A key has up to 100 of the characters `a-z`, `0-9`, `-` and `.`.
///
/// Throw if a value cannot be read now, as on a locked phone. `nil` means that the value does not exist.
public protocol Store: Sendable {
    func keys() async throws -> [String]
    func read(_ key: String) async throws -> Data?
    /// Replaces the value as a whole, and returns when it is on disk.
    func write(_ value: Data, to key: String) async throws
    /// Does nothing if the key has no value.
    func delete(_ key: String) async throws
}

/// Keeps each value in a file. The directory is private to the user, and excluded from backups.
public actor FileStore: Store {
    private var directory: URL
    private var isPrepared = false
    private var temporary: URL { file(".new") }

    public init(directory: URL) { self.directory = directory }

    /// Uses the folder with this name in the app's Application Support.
    public init(name: String = "Madang") {
        let support = FileManager.default.urls(for: .applicationSupportDirectory, in: .userDomainMask)[0]
        // Mac apps without a sandbox share Application Support.
        let app = Bundle.main.bundleIdentifier ?? ProcessInfo.processInfo.processName
        directory = support.appendingPathComponent(app).appendingPathComponent(name)
    }

    public func keys() throws -> [String] {
        try prepare()
        return try FileManager.default.contentsOfDirectory(atPath: directory.path).filter { !$0.hasPrefix(".") }
    }

    public func read(_ key: String) throws -> Data? {
        do { return try Data(contentsOf: file(key)) } catch CocoaError.fileReadNoSuchFile { return nil }
    }

    public func write(_ value: Data, to key: String) throws {
        try prepare()
        defer { unlink(temporary.path) }
        try value.write(to: temporary)
        try sync(temporary)
        try check(rename(temporary.path, file(key).path))
        try sync(directory)
    }

    public func delete(_ key: String) throws {
        do { try FileManager.default.removeItem(at: file(key)) } catch CocoaError.fileNoSuchFile {}
    }

    private func file(_ key: String) -> URL { directory.appendingPathComponent(key, isDirectory: false) }

    private func prepare() throws {
        guard !isPrepared else { return }
        try FileManager.default.createDirectory(
            at: directory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        // The broker would take the refresh token of a restored backup for a stolen one.
        var values = URLResourceValues()
        values.isExcludedFromBackup = true
        try? directory.setResourceValues(values)  // Linux has no such attribute.
        unlink(temporary.path)
        isPrepared = true
    }

    private func sync(_ url: URL) throws {
        let descriptor = open(url.path, O_RDONLY)
        try check(descriptor)
        defer { close(descriptor) }
        try check(fsync(descriptor))
    }

    private func check(_ result: Int32) throws {
        if result < 0 { throw POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO) }
    }
}

/// Forgets its values when the process ends. It suits tests and previews.
@MainActor
public final class MemoryStore: Store {
    private var values: [String: Data] = [:]

    public init() {}

    public func keys() -> [String] { Array(values.keys) }
    public func read(_ key: String) -> Data? { values[key] }
    public func write(_ value: Data, to key: String) { values[key] = value }
    public func delete(_ key: String) { values[key] = nil }
}
