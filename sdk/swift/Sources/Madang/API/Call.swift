/// A call of the broker with its params, such as `.roomJoin(room: "club")`. ``Chat/call(_:)`` sends it.
public struct Call<Result: Decodable & Sendable>: Sendable {
    public let name: String
    let params: Fields
}

/// The namespace of the broker's types. It keeps names such as `Settings` apart from those of SwiftUI and your app.
public enum API {}

extension API.ListedRoom: Identifiable {
    public var id: String { room }
}
