import Observation

/// Returns the current value of observable state, and then the value after each change. A slow reader skips values.
///
/// SwiftUI needs no such call. Elsewhere, write `for await messages in changes(of: { room.messages })`.
@MainActor
public func changes<Value: Equatable & Sendable>(of read: @escaping @MainActor () -> Value) -> AsyncStream<Value> {
    let (stream, continuation) = AsyncStream.makeStream(of: Value.self, bufferingPolicy: .bufferingNewest(1))
    let observer = Task {
        var last = Value?.none
        while true {
            let change = Promise<Void>()
            let value = withObservationTracking(read) { Task { @MainActor in change.resolve(()) } }
            if last != .some(value) { continuation.yield(value) }
            last = .some(value)
            try await change.value
        }
    }
    continuation.onTermination = { _ in observer.cancel() }
    return stream
}
