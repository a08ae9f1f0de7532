internal import ACSAPIValues
internal import ACSOperations
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import HummingbirdCore

/// Carries out the operations below `/admin/keys`.
struct KeyEndpoints: Sendable {
    let node: Node

    var all: [Endpoint] {
        [
            endpoint(.listKeys) { _ in try await node.keys() },
            endpoint(.addKey) { try await node.addKey($0.string("key") ?? "") },
            endpoint(.useKey) {
                try await node.useKey(named: $0.string("name") ?? "", force: $0.boolean("force") == true)
            },
            endpoint(.removeKey) {
                try await node.removeKey(named: $0.string("name") ?? "", force: $0.boolean("force") == true)
            },
        ]
    }

    private func endpoint(
        _ operation: Operation, _ call: @escaping @Sendable (JSONObject) async throws -> Node.KeyReport
    )
        -> Endpoint
    {
        Endpoint(operation) { arguments in
            let report: Node.KeyReport
            do { report = try await call(arguments.body) } catch let error as NodeError where error.code == .notReady {
                throw Problem.notReady
            }
            let members: [JSONValue] = report.members.map { member in
                .object(ifAny: [
                    "name": .string(member.name), "followed": .boolean(member.hasFollowed),
                    "keys": member.keys.map { .array($0.map(JSONValue.string)) },
                    "problem": member.problem.map(JSONValue.string),
                ])
            }
            let answer: JSONValue = .object(ifAny: [
                "complete": .boolean(report.isComplete), "members": .array(members),
                "name": report.key.map(JSONValue.string),
                "lacks": report.lackedKey.map(JSONValue.string),
            ])
            return .json(.ok, answer)
        }
    }
}
