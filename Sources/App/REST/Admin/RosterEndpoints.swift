internal import Cluster
internal import HTTPTypes
internal import Hummingbird
internal import Operations
internal import Replication
internal import Store
internal import Transport

/// Takes members out of the roster, and decides about rescued todos. The server has checked that an operator asks.
struct RosterEndpoints: Sendable {
    /// How long a leaving node waits for the confirmation of another.
    private static let handOverLimit: Duration = .seconds(15)

    let parts: NodeParts

    var all: [Endpoint] {
        [
            Endpoint(.leave) { _ in try await leave() },
            Endpoint(.evict) {
                try await evict($0.body.string("name") ?? "", byForce: $0.body.boolean("force") == true)
            },
            Endpoint(.restoreRescued) { try result(await parts.writable.restoreRescued(Self.chosen(in: $0.body))) },
            Endpoint(.dropRescued) { try result(await parts.opened.dropRescued(Self.chosen(in: $0.body))) },
        ]
    }

    private func leave() async throws -> Response {
        guard let driver = parts.core?.driver, await !livingPeers.isEmpty else { throw Problem.noHeir }
        guard try parts.opened.rescuedCount == 0 else { throw Problem.hasRescued }
        guard await driver.retire(within: Self.handOverLimit) else { throw Problem.handOverFailed }
        parts.stop()
        return try remainingRoster()
    }

    private func evict(_ name: String, byForce isForced: Bool) async throws -> Response {
        let store = try parts.opened
        var roster = store.collection.state.roster
        let named = roster.replicas.filter { $0.name.utf8.elementsEqual(name.utf8) }.map(\.nodeID)
        let others = named.filter { $0 != store.nodeID }
        guard !others.isEmpty else { throw named.isEmpty ? Problem.noSuchReplica : Problem.evictsItself }
        // A living member may have taken the name of an absent one.
        let living = await livingPeers
        let evicted = others.filter { isForced || !living.contains($0) }
        guard !evicted.isEmpty else { throw Problem.replicaIsAlive }
        for node in evicted { roster.evict(node) }
        _ = try await store.collect(.amend(roster))
        return try remainingRoster()
    }

    private var livingPeers: [NodeID] {
        get async { await parts.core?.driver?.look { core, _ in core.replication.peers.map(\.nodeID) } ?? [] }
    }

    private func remainingRoster() throws -> Response {
        let names = try parts.opened.collection.state.roster.replicas.map(\.name).sorted()
        return .json(.ok, ["roster": .array(names.map { .string($0) })])
    }

    /// `nil`: all.
    private static func chosen(in body: JSONObject) -> [String]? {
        body.boolean("all") == true ? nil : body.strings("extern_ids")
    }

    private func result(_ count: Int) throws -> Response {
        .json(.ok, ["count": .integer(count), "remaining": .integer(try parts.opened.rescuedCount)])
    }
}
