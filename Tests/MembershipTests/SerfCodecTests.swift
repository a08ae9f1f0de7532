import Testing
import Transport

@testable import ACSMembership

@Suite("Serf's formats")
struct SerfCodecTests {
    private func bytes(_ name: String) throws -> [UInt8] { try #require(Vector.all.first { $0.name == name }).bytes }

    @Test(
        "A message of Go is written again byte for byte",
        arguments: [
            "serf_leave", "serf_leave_prune", "serf_user_event", "serf_user_event_payload", "serf_query_ack",
            "serf_query_response",
        ])
    func golden(name: String) throws {
        let payload = Array(try bytes(name).dropFirst())
        #expect(SerfCodec.encode(try SerfCodec.decode(payload)) == payload)
    }

    @Test("The signed integers of newer agents are read")
    func signed() throws {
        guard case .query(let query) = try SerfCodec.decode(Array(bytes("serf_query_ping@head").dropFirst())),
            case .relay(_, let address, _) = try SerfCodec.decode(Array(bytes("serf_relay@head").dropFirst()))
        else { throw MembershipWireError.empty }
        #expect(query.name == "_serf_ping" && query.timeoutNanoseconds == 3_200_000_000)
        #expect(address.port > 127)
    }

    @Test("States, keys, filters and coordinates of Go are read")
    func inner() throws {
        let state = try #require(SerfCodec.decodeState(try bytes("serf_pushpull")))
        #expect(!state.isSenderFirst && !state.statusTimes.isEmpty)
        #expect(SerfCodec.decodeState(SerfCodec.encode(state)) == state)
        #expect([16, 24, 32].contains(SerfCodec.key(in: try bytes("serf_key_request")).count))
        #expect(SerfCodec.filter(try bytes("serf_filter_node"), admits: "node-c"))
        #expect(!SerfCodec.filter(try bytes("serf_filter_node"), admits: "node"))
        #expect(!SerfCodec.filter(try bytes("serf_filter_tag"), admits: "node-b"))
        #expect(SerfCodec.encode(nameHolder: nil) == (try bytes("serf_conflict_payload_unknown")))
        #expect(try Coordinate(payload: bytes("serf_ack_payload"))?.payload == bytes("serf_ack_payload"))
    }

    @Test("Times and coordinates beyond their bounds are refused")
    func bounds() throws {
        func join(_ time: UInt64) -> [UInt8] { SerfCodec.encode(.intent(.init(kind: .join, node: "b", time: time))) }
        _ = try SerfCodec.decode(join(1 << 62))
        #expect(throws: MembershipWireError.tooLarge("LTime")) { try SerfCodec.decode(join(1 << 62 + 1)) }
        for number in [Double.nan, .infinity, 1e300, 1_001] {
            var coordinate = Coordinate()
            coordinate.position[3] = number
            #expect(Coordinate(payload: coordinate.payload) == nil)
        }
    }

    @Test("The coordinates of nodes on a line come to estimate their round trips within a tenth")
    func vivaldi() {
        var nodes = (0..<6).map { Vivaldi(seed: $0) }
        let pairs = nodes.indices.flatMap { one in nodes.indices.filter { $0 != one }.map { (one, $0) } }
        for _ in 0..<100 {
            for (one, other) in pairs {
                nodes[one].note(.milliseconds(10 * abs(one - other)), to: "\(other)", at: nodes[other].own)
            }
        }
        for (one, other) in pairs {
            #expect(abs(nodes[one].own.distance(to: nodes[other].own) / (0.01 * Double(abs(one - other))) - 1) < 0.1)
        }
    }
}
