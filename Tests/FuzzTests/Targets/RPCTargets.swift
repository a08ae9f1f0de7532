import ACSMembership

@testable import AutoClusterSync

extension FuzzTarget {
    static let rpc = [
        FuzzTarget(
            name: "rpc-session",
            tokens: RPCRequestHeader.Command.allCases.map { MessagePackValue.text($0.rawValue).encoded },
            samples: { _ in RPCRequestHeader.Command.allCases.map { [.handshake, .auth, $0].flatMap(rpcRequest) } },
            check: { input in
                let whole = rpcEffects([input[...]], key: "key")
                let halves = [input[..<(input.count / 2)], input[(input.count / 2)...]]
                try require(rpcEffects(halves, key: "key") == whole, "the effects depend on how the bytes arrive")
                try require(!rpcEffects(halves, key: "another secret").contains(nil), "a stranger is served")
            }),
        FuzzTarget(
            name: "rpc-pattern", tokens: ["(", ")", "[", "]", "|", "*", "{9,99}", "\\", "(?i)"].map { Array($0.utf8) },
            samples: { _ in
                ["alive|left", #"node-\d{1,3}"#, "(a*)*b", #"(?i)[^a-c\w]+(?:x|\.)?"#].map { Array($0.utf8) }
            },
            check: { input in _ = (try? Pattern(String(decoding: input, as: UTF8.self)))?.matches("aaaaaaaanode-12") }),
    ]
}

private func rpcRequest(_ command: RPCRequestHeader.Command) -> [UInt8] {
    let body: [String: MessagePackValue] =
        switch command {
        case .handshake: ["Version": .unsigned(1)]
        case .auth: ["AuthKey": .text("key")]
        case .query: ["Name": .text("_serf_ping"), "Timeout": .unsigned(.max), "FilterNodes": .array([])]
        case .membersFiltered: ["Name": .text("a.*"), "Tags": .map(["role": .text("web|db")])]
        default: ["Node": .text("a"), "Prune": .bool(true), "Type": .text("*,user:a"), "LogLevel": .text("INFO")]
        }
    let header = MessagePackValue.map(["Command": .text(command.rawValue), "Seq": .unsigned(300)])
    return header.encoded + (command.hasBody ? MessagePackValue.map(body).encoded : [])
}

/// The bytes of each answer; `nil` for a request that reaches the node.
private func rpcEffects(_ pieces: [ArraySlice<UInt8>], key: String) -> [[UInt8]?] {
    var session = RPCSession(key: Array(key.utf8))
    var effects: [[UInt8]?] = []
    for piece in pieces {
        session.receive(piece)
        while let effect = session.next() {
            switch effect {
            case .send(let bytes), .close(let bytes): effects.append(bytes)
            case .serve: effects.append(nil)
            }
        }
    }
    return effects
}
