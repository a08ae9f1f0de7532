internal import AutoClusterSyncNode
internal import HTTPTypes
internal import Hummingbird
internal import Operations
internal import Replication
internal import Store

/// Takes members out of the roster, and decides about rescued todos. The server has checked that an operator asks.
struct RosterEndpoints: Sendable {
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
        switch await parts.node.driver?.retire() ?? .noHeir {
        case .noHeir: throw Problem.noHeir
        case .hasRescued: throw Problem.hasRescued
        case .unconfirmed: throw Problem.handOverFailed
        case .done: parts.stop()
        }
        return try remainingRoster()
    }

    private func evict(_ name: String, byForce isForced: Bool) async throws -> Response {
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

    /// `nil`: all.
    private static func chosen(in body: JSONObject) -> [String]? {
        body.boolean("all") == true ? nil : body.strings("extern_ids")
    }

    private func result(_ count: Int) throws -> Response {
        .json(.ok, ["count": .integer(count), "remaining": .integer(try parts.opened.rescuedCount)])
    }
}
