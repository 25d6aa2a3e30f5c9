extension Connection {
    /// Makes a call once. If an entry was too large for the reply, it reads the same page over HTTP.
    func call<Result>(_ call: Call<Result>, on link: Link) async throws -> Result {
        guard call.name == "history" || call.name == "sync" else { return try await link.call(call) }
        let page = try await link.call(Call<CheckedPage<Result>>(name: call.name, params: call.params))
        guard page.omitsEntry else { return page.result }
        // Another node may respond, so that node must have all acknowledged entries.
        return try await authorized { token in
            if call.name == "sync" {
                return try await login.http.post("/sync?consistency=strong", call.params, token: token)
            }
            var query = call.params
            let room = query.values.removeValue(forKey: "room") as? String ?? ""
            query.values["consistency"] = "strong"
            return try await login.http.request("GET", "/rooms/\(room.urlEncoded)/messages", query: query, token: token)
        }
    }

    /// Makes a call in a task of the link. It repeats the call after a temporary refusal, and returns any other.
    func callWithRetries<Value>(_ request: Call<Value>, on link: Link) async throws -> Result<Value, ChatError> {
        while true {
            do {
                return .success(try await call(request, on: link))
            } catch let error as ChatError {
                guard error.isTemporary || error.isFault else { return .failure(error) }
                if error.code == .moved { throw error }
                try await platform.sleep(for: error.retryDelay)
            }
        }
    }
}

extension Result {
    var success: Success? { try? get() }
}

private struct CheckedPage<Result: Decodable & Sendable>: Decodable {
    private struct Part: Decodable {
        let omitsEntry: Bool

        init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            let parts = try fields.list("rooms", [Part].self) ?? fields.list("messages", [Part].self) ?? []
            omitsEntry = try fields.lenient("omitted", String.self) != nil || parts.contains(where: \.omitsEntry)
        }
    }

    let result: Result
    let omitsEntry: Bool

    init(from decoder: any Decoder) throws {
        result = try Result(from: decoder)
        omitsEntry = try Part(from: decoder).omitsEntry
    }
}
