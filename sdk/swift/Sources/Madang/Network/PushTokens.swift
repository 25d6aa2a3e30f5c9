/// Gives the device's push tokens to the broker, once for each login and launch.
@MainActor
final class PushTokens {
    /// Has the token of each provider.
    var wanted: [String: String] = [:] { didSet { send() } }

    private let connection: Connection
    private let queue = SerialQueue()
    private var sent: [String: String] = [:]

    init(connection: Connection) { self.connection = connection }

    func send() {
        guard !connection.isGuest, let link = connection.link, let device = connection.login.current?.device else {
            return
        }
        link.run { [self] in
            try await queue.run {
                for (provider, token) in wanted where sent[provider] != token {
                    let call = Call.devicesPush(device: device, provider: provider, token: token)
                    switch try await connection.callWithRetries(call, on: link) {
                    case .success: sent[provider] = token
                    case .failure(let error): connection.lastError = error
                    }
                }
            }
        }
    }
}
