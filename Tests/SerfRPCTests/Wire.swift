import ACSMembership

let handshake = request("handshake", ["Version": .unsigned(1)])

func request(_ command: String, _ body: [String: MessagePackValue]? = nil, sequence: UInt64 = 1) -> [UInt8] {
    MessagePackValue.map(["Command": .text(command), "Seq": .unsigned(sequence)]).encoded
        + (body.map { MessagePackValue.map($0).encoded } ?? [])
}

func answer(_ error: String = "", sequence: UInt64 = 1) -> [UInt8] {
    MessagePackValue.map(["Error": .text(error), "Seq": .unsigned(sequence)]).encoded
}
