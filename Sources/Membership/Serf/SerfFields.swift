internal import Transport

/// The fields of one of Serf's maps. One type serves all messages, since their keys never clash.
struct SerfFields {
    private(set) var node = "", name = ""
    private(set) var payload: [UInt8]?
    private(set) var prunes = false, coalesces = false
    private(set) var state = SerfState(memberTime: 0, eventTime: 0, queryTime: 0)
    private var place: (host: [UInt8], port: UInt16) = ([], 0)
    private var asked: (id: UInt32, flags: UInt32, timeout: Int64, relays: UInt8, filters: [[UInt8]]) = (0, 0, 0, 0, [])

    init(_ reader: inout MessagePackReader) throws(MembershipWireError) {
        do throws(MessagePackError) {
            for _ in 0..<(try reader.mapHeader()) { try readField(&reader) }
        } catch {
            throw .malformed(error)
        }
        let times = [state.memberTime, state.eventTime, state.queryTime] + state.statusTimes.values
        guard times.allSatisfy({ $0 <= LamportClock.maxTime }) else { throw .tooLarge("LTime") }
    }

    var time: UInt64 { state.memberTime }

    var response: SerfResponse {
        SerfResponse(time: time, id: asked.id, from: node, isAck: asked.flags & 1 != 0, payload: payload)
    }

    func query() throws(MembershipWireError) -> SerfQuery {
        SerfQuery(
            time: time, id: asked.id, address: try address(), sourceNode: node, name: name, payload: payload,
            filters: asked.filters, wantsAck: asked.flags & 1 != 0, isGossiped: asked.flags & 2 == 0,
            timeoutNanoseconds: UInt64(clamping: asked.timeout), relayFactor: asked.relays)
    }

    func address() throws(MembershipWireError) -> PeerAddress {
        guard let address = PeerAddress(hostBytes: place.host[...], port: place.port) else {
            throw .invalidField("Addr")
        }
        return address
    }

    private mutating func readField(_ reader: inout MessagePackReader) throws(MessagePackError) {
        switch try reader.string() {
        case "LTime": state.memberTime = try reader.integer()
        case "EventLTime": state.eventTime = try reader.integer()
        case "QueryLTime": state.queryTime = try reader.integer()
        case "SenderFirst": state.isSenderFirst = try reader.bool()
        case "StatusLTimes":
            for _ in 0..<(try reader.mapHeader()) {
                let (name, time) = (try reader.string(), try reader.integer(as: UInt64.self))
                if LocalMember.isUsable(name: name) { state.statusTimes[name] = time }
            }
        case "LeftMembers":
            for _ in 0..<(try reader.arrayHeader()) {
                let name = try reader.string()
                if LocalMember.isUsable(name: name) { state.leftMembers.append(name) }
            }
        case "Node", "SourceNode", "From", "DestName": node = try reader.string()
        case "Name": name = try reader.string()
        case "Payload", "Key": payload = try reader.bytes()
        case "Prune": prunes = try reader.bool()
        case "CC": coalesces = try reader.bool()
        case "ID": asked.id = try reader.integer()
        case "Flags": asked.flags = try reader.integer()
        case "RelayFactor": asked.relays = try reader.integer()
        case "Timeout": asked.timeout = try reader.integer()
        case "Filters": for _ in 0..<(try reader.arrayHeader()) { asked.filters.append(try reader.bytes() ?? []) }
        case "DestAddr": for _ in 0..<(try reader.mapHeader()) { try readPlace(try reader.string(), &reader) }
        case let key: try readPlace(key, &reader)
        }
    }

    private mutating func readPlace(_ key: String, _ reader: inout MessagePackReader) throws(MessagePackError) {
        switch key {
        case "Addr", "IP": place.host = try reader.bytes() ?? []
        case "Port": place.port = try reader.integer()
        default: try reader.skip()
        }
    }
}
