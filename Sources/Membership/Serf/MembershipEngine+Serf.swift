package import Transport

/// Serf's user events and queries, and the orders of Serf's tools.
extension MembershipEngine {
    /// The readings of Serf's three Lamport clocks.
    package var serfTimes: (member: UInt64, event: UInt64, query: UInt64) {
        (serf.intents.clock.time, serf.events.clock.time, serf.queries.clock.time)
    }

    /// The network coordinate of this node, or the one in a member's last ack.
    package func coordinate(of name: String) -> Coordinate? {
        name == local.name ? vivaldi.own : vivaldi.coordinates[name]
    }

    /// Those of `roundTrips` that are steadily too long for a probe.
    package var longLinks: [String: Duration] {
        roundTrips.filter { vivaldi.isDistant($0.key, by: configuration.probeTimeout) }
    }

    /// For each living member that still answers probes directly, the median time of the last three such answers.
    package var roundTrips: [String: Duration] {
        var times: [String: Duration] = table[.live].reduce(into: [:]) {
            $0[table[$1].name] = vivaldi.roundTrip(to: table[$1].name)
        }
        for link in linkFaults where link.state != .publisherOutOfReach { times[link.name] = nil }
        return times
    }

    /// Carries out an order.
    package mutating func handle(_ command: SerfCommand, at now: EngineInstant) -> [Effect] {
        enter(now)
        guard !isHeldBack else { return takeEffects() }
        switch command {
        case .forceLeave(let name, let prunes): forceLeave(name, prunes: prunes)
        case .ping(let id, let timeout):
            let query = SerfQuery(
                time: serfTimes.query, id: id, address: local.address, sourceNode: local.name,
                name: SerfQuery.pingName, wantsAck: true,
                timeoutNanoseconds: UInt64(clamping: timeout.wholeNanoseconds))
            receiveSerf(SerfCodec.encode(.query(query)))
            emit(.serf(.acknowledged(id: id, by: local.name)))
        case .answer(let request, let keys, let objection):
            gossip(request.query)
            respond(to: request.query, SerfCodec.encode(keys: keys, objection: objection))
        case .refuse(let request, let objection):
            respond(to: request.query, SerfCodec.encode(keys: [], objection: objection))
        }
        return takeEffects()
    }

    /// Handles the payload of a user message.
    mutating func receiveSerf(_ bytes: [UInt8]) {
        guard serf.isInUse, !isHeldBack, let message = try? SerfCodec.decode(bytes) else {
            return stats.ignoredMessages += 1
        }
        switch message {
        case .intent(let intent): receive(intent)
        case .event(let time, let name, let payload, _):
            let id = UInt64(truncatingIfNeeded: SipHash(key0: 0, key1: 0).hash(bytes))
            guard serf.events.take(id, at: time) else { return }
            emit(.serf(.userEvent(name: name, byteCount: payload?.count ?? 0)))
            gossip(bytes, about: "event \(id)")
        case .query(let query):
            guard serf.queries.take(UInt64(query.id), at: query.time) else { return }
            emit(.serf(.query(name: query.name, from: query.sourceNode)))
            if SerfKeyRequest.Action(rawValue: query.name) == nil { gossip(query) }
            answer(query)
        case .response(let response):
            guard response.isAck, let member = member(named: response.from) else { return }
            emit(.serf(.acknowledged(id: response.id, by: member.name)))
        case .relay(let response, let address, _):
            if table.livingSlot(at: address) != nil { send(response, to: address) }
        }
    }

    /// No name has a line feed, so the message replaces no news about a member.
    mutating func gossip(_ bytes: [UInt8], about topic: String) {
        perform(.broadcast(.user(bytes), about: "\n" + topic))
    }

    /// The query is written anew, so that an agent reads exactly what this node has read.
    private mutating func gossip(_ query: SerfQuery) {
        if query.isGossiped { gossip(SerfCodec.encode(.query(query)), about: "query \(query.time) \(query.id)") }
    }

    private mutating func answer(_ query: SerfQuery) {
        // Responses go to living members only, so that a query cannot direct the whole cluster at another host.
        guard table.livingSlot(at: query.address) != nil,
            query.filters.allSatisfy({ SerfCodec.filter($0, admits: local.name) })
        else { return }
        if query.wantsAck { respond(to: query, nil) }
        if query.name == SerfQuery.conflictName {
            let name = String(decoding: query.payload ?? [], as: UTF8.self)
            if name != local.name { respond(to: query, SerfCodec.encode(nameHolder: member(named: name))) }
        } else if let action = SerfKeyRequest.Action(rawValue: query.name), query.time >= serf.joinedAt?.query ?? 0 {
            emit(.serf(.keysAsked(SerfKeyRequest(action: action, query: query))))
        }
    }

    /// A response without a payload is an ack.
    private mutating func respond(to query: SerfQuery, _ payload: [UInt8]?) {
        let response = SerfResponse(
            time: query.time, id: query.id, from: local.name, isAck: payload == nil, payload: payload)
        send(response, to: query.address)
    }

    private mutating func send(_ response: SerfResponse, to address: PeerAddress) {
        perform(.send(.user(SerfCodec.encode(.response(response))), to: address))
    }
}
