import Foundation

/// Passes each value to all streams that have a reader.
@MainActor
final class Broadcast<Value: Sendable> {
    /// A slower reader loses the oldest values.
    private static var bufferedValues: Int { 16 }

    private var readers: [UUID: AsyncStream<Value>.Continuation] = [:]
    private var isFinished = false

    func stream() -> AsyncStream<Value> {
        let (stream, reader) = AsyncStream<Value>.makeStream(bufferingPolicy: .bufferingNewest(Self.bufferedValues))
        let id = UUID()
        readers[id] = reader
        reader.onTermination = { _ in Task { @MainActor in self.readers[id] = nil } }
        if isFinished { reader.finish() }
        return stream
    }

    func yield(_ value: Value) {
        for reader in readers.values { reader.yield(value) }
    }

    func finish() {
        isFinished = true
        for reader in readers.values { reader.finish() }
    }
}
