internal import ACSAPIValues
internal import ACSCluster
internal import ACSOperations
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import Hummingbird
internal import Keys

/// Carries out the operations below `/admin/keys`, one at a time.
struct KeyEndpoints: Sendable {
    let parts: NodeParts
    private let turns = AsyncSemaphore(1, maximumWaiting: 8)

    var all: [Endpoint] {
        [
            Endpoint(.listKeys) { _ in try await roll(nil) },
            Endpoint(.addKey) { try await add($0.body) },
            Endpoint(.useKey) { try await choose(KeyChange.use, $0.body) },
            Endpoint(.removeKey) { try await choose(KeyChange.remove, $0.body) },
        ]
    }

    private func add(_ body: JSONObject) async throws -> Response {
        guard let text = body.string("key"), let key = ClusterKey(base64: text) else { throw Problem.unavailable }
        return try await roll(.add(key))
    }

    private func choose(_ change: (KeyName) -> KeyChange, _ body: JSONObject) async throws -> Response {
        guard let text = body.string("name"), let name = KeyName(digits: text) else { throw Problem.unexpected }
        return try await roll(change(name), isForced: body.boolean("force") ?? false)
    }

    private func roll(_ change: KeyChange?, isForced: Bool = false) async throws -> Response {
        if parts.node.standsAlone, parts.store != nil { throw Problem.noKeys }
        guard let driver = parts.node.driver else { throw Problem.notReady }
        do {
            let rollout = try await turns.run { try await driver.rollKeys(change, isForced: isForced) }
            let lacked = await driver.look { core, _ in core.keys.lacked }
            return .json(.ok, Self.report(rollout, lacked: lacked))
        } catch let refusal as KeyRollout.Refusal {
            throw Problem.keysRefused(refusal.reason)
        }
    }

    private static func report(_ rollout: KeyRollout, lacked: KeyName?) -> JSONValue {
        let members = rollout.members.map { member in
            JSONValue.object(ifAny: [
                "name": .string(member.name), "followed": .boolean(rollout.hasFollowed(member)),
                "keys": (member.answer?.names).map { .array($0.map { .string("\($0)") }) },
                "problem": member.problem.map(JSONValue.string),
            ])
        }
        return .object(ifAny: [
            "complete": .boolean(rollout.members.allSatisfy(rollout.hasFollowed)), "members": .array(members),
            "name": rollout.change.map { .string("\($0.name)") }, "lacks": lacked.map { .string("\($0)") },
        ])
    }
}
