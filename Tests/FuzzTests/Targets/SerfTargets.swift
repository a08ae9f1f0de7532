import Transport

@testable import ACSMembership

extension FuzzTarget {
    static let serf = [
        FuzzTarget(
            name: "serf-message", samples: { random in (0..<300).map { _ in SerfCodec.encode(random.serfMessage()) } },
            check: { input in
                guard let message = try? SerfCodec.decode(input) else { return }
                try require(try SerfCodec.decode(SerfCodec.encode(message)) == message, "a message is read as another")
                var engine = engineWithAgent(state: [])
                for case .emit(.serf(.keysAsked(let request))) in engine.receive(.user(input), from: agent, at: .zero) {
                    try require(request.key.count < input.count, "a key is longer than its message")
                }
                for case .broadcast in engine.receive(.user(input), from: agent, at: .zero) {
                    throw Broken(description: "a message is passed on twice")
                }
            }),
        FuzzTarget(
            name: "serf-state", samples: { random in (0..<200).map { _ in SerfCodec.encode(random.serfState()) } },
            check: { input in
                guard let state = SerfCodec.decodeState(input) else { return }
                try require(SerfCodec.decodeState(SerfCodec.encode(state)) == state, "a state is read as another")
                let own = engineWithAgent(state: input).localState(isJoin: false).userState
                try require(SerfCodec.decodeState(own) != nil, "a state has made this node's own invalid")
            }),
        FuzzTarget(
            name: "serf-coordinate",
            samples: { random in
                (0..<100).map { _ in
                    var coordinate = Coordinate()
                    coordinate.position[random.int(8)] = Double(random.int(1_000)) / random.pick([1, -1_000])
                    return coordinate.payload
                }
            },
            check: { input in
                guard let coordinate = Coordinate(payload: input) else { return }
                var vivaldi = Vivaldi(seed: 1)
                for time in [0, 400] { vivaldi.note(.milliseconds(time), to: "agent", at: coordinate) }
                try require(Coordinate(payload: vivaldi.own.payload) == vivaldi.own, "the own coordinate is invalid")
            }),
    ]

    private static func engineWithAgent(state: [UInt8]) -> MembershipEngine {
        var engine = MembershipEngine(local: RandomValues.localMember, seed: 1)
        let node = PushPullNode(
            member: AliveBody(incarnation: 1, node: "agent", address: agent, meta: nil), state: .alive)
        _ = engine.merge(
            PushPull(isJoin: true, nodes: [node], userState: state), from: agent, weDialled: true, at: .zero)
        return engine
    }
}

private let agent = PeerAddress(host: .v4(0x0a00_0002), port: 7946)

extension RandomValues {
    private mutating func time() -> UInt64 { pick([0, 1, 2, 600, LamportClock.maxTime - 1, LamportClock.maxTime]) }

    private mutating func memberName() -> String { pick([Self.localMember.name, "agent", name()]) }

    fileprivate mutating func serfState() -> SerfState {
        SerfState(
            memberTime: time(), eventTime: time(), queryTime: time(), statusTimes: [memberName(): time()],
            leftMembers: [memberName()], isSenderFirst: bool())
    }

    fileprivate mutating func serfMessage() -> SerfMessage {
        let response = SerfResponse(
            time: time(), id: number(), from: memberName(), isAck: bool(), payload: bytes(upTo: 9))
        switch int(6) {
        case 0: return .intent(SerfIntent(kind: pick([.join, .leave, .prune]), node: memberName(), time: time()))
        case 1: return .event(time: time(), name: name(), payload: maybe(bytes(upTo: 40)), coalesces: bool())
        case 2: return .response(response)
        case 3: return .relay(response, to: pick([agent, address()]), name: name())
        default:
            let key = [7] + MessagePackValue.map(["Key": .bytes(bytes(upTo: 32))]).encoded
            let filter = [0] + MessagePackValue.array([.text(memberName())]).encoded
            return .query(
                SerfQuery(
                    time: time(), id: number(), address: agent, sourceNode: memberName(),
                    name: pick(["_serf_ping", "_serf_conflict", "_serf_use-key", "load"]),
                    payload: pick([nil, key, Array("agent".utf8)]), filters: bool() ? [filter] : [], wantsAck: bool()))
        }
    }
}
