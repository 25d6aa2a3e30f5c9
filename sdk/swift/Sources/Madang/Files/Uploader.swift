/// Uploads the attachments of the outbox while there is a connection, one message of each room at a time.
@MainActor
final class Uploader {
    /// A pause waits this long for the upload of a message, so that a small picture is still sent.
    private static let pauseGrace = Duration.seconds(5)
    /// The time until the next attempt after the store has failed.
    private static let storeRetryDelay = Duration.seconds(30)

    private let vault: FileVault
    private let connection: Connection
    /// A room's queue also makes a new connection wait until the work of the former one has stopped.
    private var queues: [String: SerialQueue] = [:]
    /// The running uploads by the number of their item.
    private var running: [Int: Task<Void, any Error>] = [:]

    init(vault: FileVault, connection: Connection) { (self.vault, self.connection) = (vault, connection) }

    func start(in room: String, of outbox: Outbox, on link: Link) {
        let queue = queues[room] ?? SerialQueue()
        queues[room] = queue
        link.run { [self] in
            try await queue.run {
                while let item = outbox.items.first(where: { $0.entry.room == room && $0.needsUpload && !$0.isRefused })
                {
                    try Task.checkCancellation()
                    do {
                        try await attempt(item, of: outbox, on: link)
                    } catch let error where !(error is ChatError) && !Task.isCancelled {
                        // A full disk must not close the connection, because the next one would fail in the same way.
                        connection.lastError = error
                        try await connection.platform.sleep(for: Self.storeRetryDelay)
                    }
                }
            }
        }
    }

    /// Stops the upload of a discarded item. If the node misses the request, it drops the upload within an hour.
    func abort(_ item: Outbox.Item) {
        running[item.number]?.cancel()
        guard let upload = item.files?.first(where: { $0.uploaded == nil })?.upload else { return }
        connection.link?.run { [connection] in try? await Upload.abort(upload, in: item.entry.room, on: connection) }
    }

    private func attempt(_ item: Outbox.Item, of outbox: Outbox, on link: Link) async throws {
        let task = Task { try await link.holding(atMost: Self.pauseGrace) { try await upload(item, of: outbox) } }
        running[item.number] = task
        defer { running[item.number] = nil }
        do {
            try await withTaskCancellationHandler {
                try await task.value
            } onCancel: {
                task.cancel()
            }
        } catch _ where task.isCancelled {
            return
        } catch let error as ChatError where error.problem.status != 401 {
            let shown = error.isFault ? .offline("\(error)") : error
            try await outbox.commit(item.number) { $0.error = shown }
            if shown.isTemporary { try await connection.platform.sleep(for: error.retryDelay) }
        }
    }

    private func upload(_ item: Outbox.Item, of outbox: Outbox) async throws {
        for (index, file) in (item.files ?? []).enumerated() where file.uploaded == nil {
            let upload = Upload(
                connection: connection, room: item.entry.room, name: file.name, size: file.size,
                original: file.original == true,
                read: { [vault] in try await vault.read($0, of: file) },
                onProgress: { outbox.setProgress($0, ofFile: index, in: item.number) },
                resumed: file.upload,
                onBegin: { id in try await outbox.commit(item.number) { $0.files?[index].upload = id } })
            let uploaded = try await upload.run()
            try await outbox.commit(item.number) {
                $0.files?[index].uploaded = uploaded
                $0.error = nil
                if !$0.needsUpload { try $0.nameFiles() }
            }
        }
    }
}
