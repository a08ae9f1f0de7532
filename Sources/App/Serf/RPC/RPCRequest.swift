/// A valid request of an admitted client.
enum RPCRequest: Sendable {
    case members(MemberFilter)
    case stats, leave
    case coordinate(String)
    case forceLeave(String, prune: Bool)
    case monitor(RPCLogLevel)
    case events(Set<RPCMember.Event>)
    case ping(within: Duration, wantsAcks: Bool)
    case stop(sequence: UInt64)

    /// An agent's default in a cluster of up to nine members.
    static let defaultPingTime: Duration = .milliseconds(3_200)
    static let maxPingTime: Duration = .seconds(60)

    init(_ command: RPCRequestHeader.Command, _ body: RPCRequestBody) throws(RPCRefusal) {
        switch command {
        case .members, .membersFiltered:
            self = .members(try MemberFilter(name: body.text("Name"), status: body.text("Status"), tags: body.tags))
        case .stats: self = .stats
        case .leave: self = .leave
        case .getCoordinate: self = .coordinate(body.text("Node"))
        case .forceLeave: self = .forceLeave(body.text("Node"), prune: body.flag("Prune"))
        case .stop: self = .stop(sequence: body.number("Stop"))
        case .stream: self = .events(try Self.parseEvents(body.text("Type")))
        case .monitor:
            guard let level = RPCLogLevel(rawValue: body.text("LogLevel").lowercased()) else {
                throw RPCRefusal("Unknown log level: expected trace, debug, info, warn or err")
            }
            self = .monitor(level)
        case .query:
            guard body.text("Name") == "_serf_ping", body.nodes.isEmpty, body.tags.isEmpty else {
                throw RPCRefusal("Unsupported query: this node sends only _serf_ping, without filters")
            }
            let time = min(.nanoseconds(body.number("Timeout")), Self.maxPingTime)
            self = .ping(within: time == .zero ? Self.defaultPingTime : time, wantsAcks: body.flag("RequestAck"))
        case .handshake, .auth, .join, .event, .tags, .respond, .installKey, .useKey, .removeKey, .listKeys:
            throw RPCRefusal("Unsupported command: an auto-cluster-sync node does not serve \(command.rawValue)")
        }
    }

    var needsMembership: Bool {
        switch self {
        case .members, .stats, .coordinate, .forceLeave, .ping: true
        case .leave, .monitor, .events, .stop: false
        }
    }

    /// User events and queries are valid in the filter, but the node reports none.
    private static func parseEvents(_ filter: String) throws(RPCRefusal) -> Set<RPCMember.Event> {
        var events: Set<RPCMember.Event> = []
        for name in filter.isEmpty ? ["*"] : filter.split(separator: ",") {
            if name == "*" {
                events.formUnion(RPCMember.Event.allCases)
            } else if let event = RPCMember.Event(rawValue: String(name)) {
                events.insert(event)
            } else if !["user", "query"].contains(name.prefix { $0 != ":" }) {
                throw RPCRefusal("Invalid event filter")
            }
        }
        return events
    }
}
