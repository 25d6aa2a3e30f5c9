import Foundation

/// Sends one file in parts, and continues at the node's offset after a failure.
@MainActor
struct Upload {
    /// The slowest link carries the smallest part in 8 s.
    private static let partSizes = (16 << 10)...(1 << 20)
    /// An upload fails when a part of this size gets a 413.
    private static let leastRefusedPart = 1 << 10
    private static let partTime = Duration.seconds(5)
    private static let stallTime = Duration.seconds(30)
    private static let longestOutage = Duration.seconds(600)
    /// After so many responses without a quorum, the node that has the parts counts as dead.
    private static let mostNodeFailures = 8
    private static let mostRestarts = 2

    let connection: Connection
    let room: String
    let name: String
    let size: Int
    let original: Bool
    let read: @MainActor (Range<Int>) async throws -> Data
    let onProgress: @MainActor (Double) -> Void
    /// The id of an interrupted upload of the same content.
    var resumed: String?
    /// Receives the id of each new upload.
    var onBegin: @MainActor (String) async throws -> Void = { _ in }

    private var platform: any Platform { connection.platform }

    func run() async throws -> API.UploadedFile {
        var (restarts, partLimit) = (0, Self.partSizes.upperBound)
        while true {
            // The node answers a repeated first part with its offset.
            let interrupted = restarts == 0 ? resumed.map { API.FileProgress(upload: $0) } : nil
            let begun = if let interrupted { interrupted } else { try await begin() }
            connection.nodes.uploads += 1
            defer {
                connection.nodes.uploads -= 1
                connection.uploadSlots.release()
            }
            if interrupted == nil { try await onBegin(begun.upload) }
            do {
                return try await sendParts(after: begun, partLimit: &partLimit)
            } catch let error as ChatError where [.notFound, .noQuorum].contains(error.code) {
                restarts += 1
                if restarts > Self.mostRestarts { throw error }
            }
        }
    }

    /// Frees the node's slot and bytes of an unfinished upload.
    static func abort(_ upload: String, in room: String, on connection: Connection) async throws {
        let query: Fields = ["upload": upload, "cancel": "true"]
        let _: JSON = try await connection.authorized { token in
            try await connection.login.http.request("PUT", path(in: room), query: query, body: Data(), token: token)
        }
    }

    private static func path(in room: String) -> String { "/rooms/\(room.urlEncoded)/uploads" }

    private func begin() async throws -> API.FileProgress {
        let query: Fields = original ? ["name": name, "size": size, "original": "true"] : ["name": name, "size": size]
        return try await connection.uploadSlots.take { try await put(query) }
    }

    /// Each 413 lowers `partLimit`, the max bytes of a part.
    private func sendParts(after begun: API.FileProgress, partLimit: inout Int) async throws -> API.UploadedFile {
        var (progress, advancedAt, nodeFailures) = (begun, platform.uptime, 0)
        var partSize = Self.partSizes.lowerBound
        var backoff = Backoff(from: .milliseconds(500), to: .seconds(8))
        while true {
            if let file = progress.file { return file }
            let (began, offset) = (platform.uptime, min(max(progress.offset, 0), size))
            let part = try await read(offset..<offset + min(partSize, partLimit, size - offset))
            do {
                progress = try await put(["upload": begun.upload, "offset": offset], part)
                let fitting = Double(part.count) * (Self.partTime / max(platform.uptime - began, .milliseconds(1)))
                partSize = min(max(Int(fitting), Self.partSizes.lowerBound), Self.partSizes.upperBound)
                guard progress.offset > offset else { continue }
                (advancedAt, nodeFailures) = (platform.uptime, 0)
                backoff.reset()
                onProgress(Double(progress.offset) / Double(size))
            } catch let error as ChatError where error.problem.status == 413 && part.count > Self.leastRefusedPart {
                partLimit = part.count / 2
            } catch let error as ChatError where isRepeatable(error) {
                if error.code == .noQuorum { nodeFailures += 1 }
                if nodeFailures == Self.mostNodeFailures || began - advancedAt > Self.longestOutage { throw error }
                partSize = 0  // An empty part asks how many bytes have arrived.
                try await platform.sleep(for: backoff.nextPause(after: error, on: platform))
            }
        }
    }

    private func isRepeatable(_ error: ChatError) -> Bool {
        // Only this text distinguishes a body that the network has cut from a damaged file.
        let isCut = error.problem.status == 408 || error.problem.detail?.hasPrefix("The body is incomplete") == true
        return isCut || [.offline, .rateLimited, .noQuorum, .outcomeUnknown].contains(error.code)
    }

    private func put(_ query: Fields, _ part: Data = Data()) async throws -> API.FileProgress {
        let (http, path) = (connection.login.http, Self.path(in: room))
        // The time that the token callback takes is no stall.
        let progress: API.FileProgress = try await connection.authorized { token in
            try await platform.withTimeout(Self.stallTime, or: .offline("it has stalled")) {
                try await http.request("PUT", path, query: query, body: part, token: token)
            }
        }
        if progress.upload.isEmpty { throw ChatError.offline("a page without an upload came instead") }
        return progress
    }
}
