internal import ACSAPIValues
internal import ACSOperations
internal import ACSReplication
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import Hummingbird

/// Takes members out of the roster, and decides about rescued todos and records. The server has checked that an operator asks.
struct RosterEndpoints: Sendable {
    let parts: NodeParts

    var all: [Endpoint] {
        [
            Endpoint(.leave) { _ in try await leave() },
            Endpoint(.evict) {
                try await evict($0.body.string("name") ?? "", byForce: $0.body.boolean("force") == true)
            },
            Endpoint(.restoreRescued) { try await release($0.body, from: parts.writable, restores: true) },
            Endpoint(.dropRescued) { try await release($0.body, from: parts.opened, restores: false) },
        ]
    }

    private func leave() async throws -> Response {
        switch await parts.node.driver?.retire() ?? .noHeir {
        case .noHeir: throw Problem.noHeir
        case .hasRescued: throw Problem.hasRescued
        case .unconfirmed: throw Problem.handOverFailed
        case .done: parts.stop()
        }
        return try remainingRoster()
    }

    private func evict(_ name: String, byForce isForced: Bool) async throws -> Response {
        // A node with a part of the data opens only when the members with the rest are evicted.
        guard parts.isServing || parts.readiness == .closed(.halfLoaded) else { throw Problem.notReady }
        let store = try parts.opened
        let roster: Roster
        do throws(EvictionRefusal) {
            if let driver = parts.node.driver {
                roster = try await driver.evict(name, isForced: isForced)
            } else {
                roster = try store.gc.state.roster.evicting(name, isForced: isForced, on: store.nodeID)
            }
        } catch {
            switch error {
            case .unknown: throw Problem.noSuchReplica
            case .itself: throw Problem.evictsItself
            case .running: throw Problem.replicaIsAlive
            }
        }
        _ = try await store.collect(.amend(roster))
        return try remainingRoster()
    }

    private func remainingRoster() throws -> Response {
        let names = try parts.opened.gc.state.roster.replicas.map(\.name).sorted()
        return .json(.ok, ["roster": .array(names.map { .string($0) })])
    }

    private func release(_ choice: JSONObject, from store: Store, restores: Bool) async throws -> Response {
        let isAll = choice.boolean("all") == true
        let todos = isAll ? nil : choice.strings("extern_ids")
        let records = isAll ? nil : choice.strings("records").map { RowKey(.record, ByteString($0)) }
        var count = restores ? try await store.restoreRescued(todos) : try await store.dropRescued(todos)
        count += try await store.releaseRescuedRecords(records, restores: restores)
        return .json(.ok, ["count": .integer(count), "remaining": .integer(store.rescuedCount)])
    }
}
