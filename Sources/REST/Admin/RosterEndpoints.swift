internal import ACSAPIValues
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import HummingbirdCore

/// Takes members out of the roster, and decides about rescued todos and records. The server has checked that an operator asks.
struct RosterEndpoints: Sendable {
    let parts: NodeParts

    var all: [Endpoint] {
        [
            Endpoint(.leave) { _ in
                try await parts.node.leave()
                parts.stop()
                return remainingRoster
            },
            Endpoint(.evict) {
                guard parts.isServing || parts.readiness == .closed(.halfLoaded) else { throw Problem.notReady }
                try await parts.node.evict($0.body.string("name") ?? "", force: $0.body.boolean("force") == true)
                return remainingRoster
            },
            Endpoint(.restoreRescued) { try await release($0.body, restores: true) },
            Endpoint(.dropRescued) { try await release($0.body, restores: false) },
        ]
    }

    private var remainingRoster: Response {
        let names: [String] = parts.node.figures?.gc.state.roster.replicas.map(\.name).sorted() ?? []
        return .json(.ok, ["roster": .array(names.map { .string($0) })])
    }

    private func release(_ choice: JSONObject, restores: Bool) async throws -> Response {
        let keys: [RowKey] =
            choice.strings("extern_ids").map { RowKey(.todo, ByteString($0)) }
            + choice.strings("records").map { RowKey(.record, ByteString($0)) }
        let count: Int = try await parts.node.releaseRescued(
            choice.boolean("all") == true ? nil : keys, restores: restores, replaces: Consent(choice).isForced)
        return .json(.ok, ["count": .integer(count), "remaining": .integer(parts.node.figures?.rescuedCount ?? 0)])
    }
}
