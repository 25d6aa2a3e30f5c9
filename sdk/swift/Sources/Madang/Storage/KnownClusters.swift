/// Remembers which cluster each address leads to, so that the chat finds its data without a network.
@MainActor
final class KnownClusters {
    /// A smaller error of the device's clock, in milliseconds, is not worth a write.
    private static let skewTolerance = 5000

    private struct Address: Codable, Equatable {
        let lineage: String
        let learned: [String]
    }

    private struct Record: Codable, Equatable {
        var addresses: [String: Address] = [:]
        /// Has the random prefix of each lineage's keys. So a reinstalled app finds no old login in the Keychain.
        var sections: [String: String] = [:]
        var skew = 0
    }

    private let saved: Saved<Record>
    private let nodes: Nodes
    private let given: [String]
    private let queue = SerialQueue()

    /// Also gives `nodes` what an earlier run has learned.
    init(storage: Storage, nodes: Nodes, given: [String]) async throws {
        (self.nodes, self.given) = (nodes, given)
        saved = try await Saved("clusters", in: storage, default: Record())
        nodes.skew = saved.value.skew
        if let known = given.compactMap({ saved.value.addresses[$0] }).first {
            (nodes.lineage, nodes.learned) = (known.lineage, known.learned)
        }
    }

    /// Saves what the nodes have shown, and returns the current lineage with the prefix of its keys.
    @discardableResult
    func save() async throws -> (lineage: String, section: String) {
        try await queue.run {
            var next = saved.value
            let (lineage, section) = (nodes.lineage, next.sections[nodes.lineage] ?? Storage.randomName())
            next.sections[lineage] = section
            for address in given where !lineage.isEmpty {
                next.addresses[address] = Address(lineage: lineage, learned: nodes.learned)
            }
            if abs(nodes.skew - next.skew) > Self.skewTolerance { next.skew = nodes.skew }
            try await saved.save(next)
            return (lineage, section)
        }
    }
}
