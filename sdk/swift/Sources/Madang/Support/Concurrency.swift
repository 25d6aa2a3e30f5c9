/// A result that arrives later, for one waiter. Only the first result counts, and a cancellation ends the wait.
@MainActor
final class Promise<Value: Sendable> {
    private var result: Result<Value, any Error>?
    private var waiter: CheckedContinuation<Value, any Error>?

    var value: Value {
        get async throws {
            try Task.checkCancellation()
            if let result { return try result.get() }
            let value = try await withTaskCancellationHandler {
                try await withCheckedThrowingContinuation { waiter = $0 }
            } onCancel: {
                Task { @MainActor in self.reject(CancellationError()) }
            }
            try Task.checkCancellation()
            return value
        }
    }

    func resolve(_ value: Value) { finish(.success(value)) }
    func reject(_ error: any Error) { finish(.failure(error)) }

    private func finish(_ outcome: Result<Value, any Error>) {
        guard result == nil else { return }
        result = outcome
        waiter?.resume(with: outcome)
        waiter = nil
    }
}

/// Lets tasks wait for a state. The code that changes the state calls `notify`.
@MainActor
final class Condition {
    private let platform: any Platform
    private var waiters: [(holds: () -> Bool, promise: Promise<Bool>)] = []

    init(_ platform: any Platform) { self.platform = platform }

    func notify() {
        for waiter in waiters where waiter.holds() { waiter.promise.resolve(true) }
    }

    /// Returns whether the state was reached in time.
    @discardableResult
    func wait(atMost limit: Duration? = nil, until holds: @escaping () -> Bool) async throws -> Bool {
        try Task.checkCancellation()
        if holds() { return true }
        let promise = Promise<Bool>()
        let timer = limit.map { platform.schedule(after: $0) { promise.resolve(false) } }
        waiters.append((holds, promise))
        defer {
            timer?.cancel()
            waiters.removeAll { $0.promise === promise }
        }
        return try await promise.value
    }
}

/// Runs operations one after the other, in the order of the calls. An actor alone would interleave them.
@MainActor
final class SerialQueue {
    private(set) var isBusy = false
    private var waiters: [CheckedContinuation<Void, Never>] = []

    func run<Value: Sendable>(_ operation: @MainActor () async throws -> Value) async rethrows -> Value {
        if isBusy { await withCheckedContinuation { waiters.append($0) } }
        isBusy = true
        defer {
            if waiters.isEmpty { isBusy = false } else { waiters.removeFirst().resume() }
        }
        return try await operation()
    }
}

/// Owns the tasks that end with a connection or a login.
@MainActor
final class TaskSet {
    private(set) var isCancelled = false
    private var tasks: [Int: Task<Void, Never>] = [:]
    private var lastID = 0

    func add(_ operation: @escaping @MainActor () async -> Void) {
        guard !isCancelled else { return }
        lastID += 1
        tasks[lastID] = Task { [id = lastID] in
            if !isCancelled { await operation() }
            tasks[id] = nil
        }
    }

    func cancel() {
        isCancelled = true
        for task in tasks.values { task.cancel() }
    }
}
