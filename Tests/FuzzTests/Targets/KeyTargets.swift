import Keys

@testable import ACSCluster

extension FuzzTarget {
    static let keyring = [
        FuzzTarget(
            name: "key-messages", samples: { random in try (0..<100).map { _ in try random.keyMessage().encoded } },
            check: { input in
                guard let message = KeyMessage(input) else { return }
                try require(KeyMessage(message.encoded) == message, "\(message) changes when it is written again")
            }),
        FuzzTarget(
            name: "keyring-file", tokens: ["key ", "known ", "clear", "00000000", "\n"].map { Array($0.utf8) },
            samples: { random in
                try (0..<20).map { _ in
                    let (old, new) = (Keyring(key: try random.clusterKey()), Keyring(key: try random.clusterKey()))
                    return KeyringFile(configured: old).replacing(new, configured: old).bytes
                }
            },
            check: { input in
                guard let file = KeyringFile(input) else { return }
                try require(!file.ring.acceptsClear, "a file opens the node to clear messages")
            }),
    ]
}

extension RandomValues {
    fileprivate mutating func clusterKey() throws -> ClusterKey { try ClusterKey((0..<32).map { _ in number() }) }

    fileprivate mutating func keyMessage() throws -> KeyMessage {
        let names = (0...int(Keyring.maxCount)).map { _ in KeyName(number: number()) }
        if bool() {
            let objection = pick(KeyAnswer.Objection.allCases)
            return .answer(KeyAnswer(names: names, ticket: number(), objection: maybe(objection)))
        }
        let changes: [KeyChange] = [.add(try clusterKey()), .use(names[0]), .remove(names[0])]
        let requests: [KeyRequest] = [.look, .claim] + changes.map { .change($0, ticket: number()) }
        return .question(pick(requests), receiver: name(), sealing: names[0])
    }
}
