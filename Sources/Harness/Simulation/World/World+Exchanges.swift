internal import ACSCluster
internal import ACSReplicatedData
internal import ACSStore
internal import Transport

/// Exchanges as the network sees them: they open, carry messages in order, and end.
extension World {
    /// A dial of a silent host fails after this time.
    private static let connectTimeout: Duration = .seconds(3)
    /// The kernel tries again at this interval while a cut holds messages up.
    private static let resendInterval: Duration = .milliseconds(200)
    /// The same for a paused process.
    private static let pausedInterval: Duration = .milliseconds(20)

    // MARK: - Opening

    func dial(_ id: ExchangeID, _ address: PeerAddress, from: Int) {
        guard nodes[from].process != nil else { return }
        exchangeCount += 1
        let to = SimulatedNode.index(address).flatMap { $0 < nodes.count ? $0 : nil } ?? from
        exchanges[exchangeCount] = SimulatedExchange(
            sides: [
                .init(node: from, epoch: nodes[from].epoch, id: id), .init(node: to, epoch: nodes[to].epoch),
            ])
        nodes[from].process?.exchanges[id] = (exchangeCount, 0)
        guard to == from || nodes[to].address == address else {
            return schedule(.exchange(.unanswered(exchangeCount)), in: Self.connectTimeout)
        }
        if id.channel == .membership { say("\(nodes[from].name) dials \(nodes[to].name)") }
        schedule(.exchange(.dialled(exchangeCount)), in: generator.duration(in: options.faults.delay) * 3)
    }

    func handle(_ event: ExchangeEvent) {
        switch event {
        case .dialled(let number): dialled(number)
        case .unanswered(let number): breakExchange(number, side: 0, seen: .noAnswer)
        case .message(let number, let side, let message):
            exchanges[number]?.sides[side].heldUp.append(message)
            passOn(number, side)
        case .retry(let number, let side):
            exchanges[number]?.sides[side].isRetried = false
            passOn(number, side)
        }
    }

    private func dialled(_ number: Int) {
        guard var exchange = exchanges[number], let id = exchange.sides[0].id else { return }
        let (from, to) = (exchange.sides[0].node, exchange.sides[1].node)
        guard network.connects(from, to) else {
            return schedule(.exchange(.unanswered(number)), in: Self.connectTimeout)
        }
        guard let acceptor = nodes[to].process else { return breakExchange(number, side: 0, seen: .refused) }
        // The acceptor seals with its first key, and the dialler tries all of its own.
        guard network.isReadable(to, from) else { return breakExchange(number, side: 0, seen: .otherKey) }
        acceptor.acceptedCount += 1
        let acceptedID = ExchangeID.accepted(acceptor.acceptedCount, on: id.channel)
        exchange.sides[1] = .init(node: to, epoch: nodes[to].epoch, id: acceptedID)
        exchange.isOpen = true
        exchanges[number] = exchange
        acceptor.exchanges[acceptedID] = (number, 1)
        // The kernel accepts for a paused process, which learns of it after the pause.
        feed(.accepted(acceptedID, from: nodes[from].address.with(port: 50_000)), to: to)
        feed(.exchange(id, .opened), to: from)
        settle(to)
        settle(from)
    }

    // MARK: - Steps of the cores

    func follow(_ step: ExchangeStep, _ id: ExchangeID, on index: Int) {
        guard let (number, side) = nodes[index].process?.exchanges[id] else { return }
        for message in step.messages {
            guard permits(message, on: id, number, of: index) else { return }
            transmit(message, number, from: side)
            feed(.exchange(id, .sent(byteCount: message.count)), to: index)
        }
        switch step.next {
        case .receive:
            exchanges[number]?.sides[side].isReceiving = true
            proceed(number, side)
        case .ask(.merge(let rows, let floor)):
            commit(.walkMerge(id, rows, from: trusted(floor, by: nodes[index]), mode: .ordinary), on: index)
        case .ask(.bulkLoad(let rows, let floor)):
            commit(.walkMerge(id, rows, from: trusted(floor, by: nodes[index]), mode: .bulkLoad), on: index)
            interruptBulkLoad(of: index)
        case .ask(.backfill(let rows, let floor, let isLast)):
            let mode: MergeMode = .backfill(isLast: isLast)
            commit(.walkMerge(id, rows, from: trusted(floor, by: nodes[index]), mode: mode), on: index)
        case .ask(.collect(let request)): commit(.collect(mutated(request, by: nodes[index]), for: id), on: index)
        case .ask(.adopt(let cluster)): commit(.adopt(cluster, for: id), on: index)
        case .ask(let question): ask(question, for: id, on: index)
        case .close: close(number, side)
        }
    }

    private func ask(_ question: StoreQuestion, for id: ExchangeID, on index: Int) {
        let node = nodes[index]
        do throws(StoreError) {
            feed(.exchange(id, .answered(try node.replica.answer(question, at: reading(node)))), to: index)
        } catch {
            noteFailure(error, of: index)
            feed(.exchange(id, .storeFailed), to: index)
        }
    }

    private func transmit(_ message: [UInt8], _ number: Int, from side: Int) {
        guard let exchange = exchanges[number], !exchange.isCut else { return }
        stats.exchangeBytes += message.count
        for side in exchange.sides { nodes[side.node].link.add(bytes: message.count) }
        trace.note(3, UInt64(number), UInt64(side), now.nanoseconds)
        trace.note(message)
        let isUnasked: Bool = side == 0 && exchange.sides[0].lastArrival == .zero
        checkKeys(in: message, to: nodes[exchange.sides[1 - side].node], isUnasked: isUnasked)
        let arrival = nextArrival(number, 1 - side)
        schedule(.exchange(.message(number, side: 1 - side, message)), at: arrival)
    }

    /// When a message that is sent now arrives at this side: never before an earlier one.
    private func nextArrival(_ number: Int, _ side: Int) -> EngineInstant {
        var delay = generator.duration(in: options.faults.delay)
        if chance(options.faults.loss) { delay += .milliseconds(220) }
        let arrival = max(exchanges[number]?.sides[side].lastArrival ?? now, now + delay)
        exchanges[number]?.sides[side].lastArrival = arrival
        return arrival
    }

    /// Drops what the dialler sends, and gives it `messages` as the answer.
    func answerFalsely(_ messages: [[UInt8]], _ number: Int) {
        exchanges[number]?.isCut = true
        for message in messages { schedule(.exchange(.message(number, side: 0, message)), at: nextArrival(number, 0)) }
    }

    // MARK: - Messages

    /// Moves held-up messages to the inbox, in order, once nothing holds them up any more.
    private func passOn(_ number: Int, _ side: Int) {
        guard let own = exchanges[number]?.sides[side], !own.heldUp.isEmpty else { return }
        if let again = delay(number, side) {
            guard !own.isRetried else { return }
            exchanges[number]?.sides[side].isRetried = true
            return schedule(.exchange(.retry(number, side: side)), in: again)
        }
        exchanges[number]?.sides[side].heldUp = []
        exchanges[number]?.sides[side].inbox += own.heldUp.compactMap(\.self)
        if own.heldUp.contains(nil) { exchanges[number]?.sides[side].isAtEnd = true }
        proceed(number, side)
    }

    /// How long the messages that have arrived still have to wait; `nil` for not at all. TCP tries again for ever, and
    /// the core's deadline ends the exchange.
    private func delay(_ number: Int, _ side: Int) -> Duration? {
        guard let exchange = exchanges[number] else { return nil }
        let (own, other) = (exchange.sides[side], exchange.sides[1 - side])
        if !network.connects(other.node, own.node) { return Self.resendInterval }
        return nodes[own.node].epoch == own.epoch && nodes[own.node].isPausedNow ? Self.pausedInterval : nil
    }

    /// Hands the next message to a core that waits for one.
    private func proceed(_ number: Int, _ side: Int) {
        guard let own = exchanges[number]?.sides[side], own.isReceiving, let id = own.id,
            nodes[own.node].epoch == own.epoch
        else { return }
        if own.inbox.isEmpty {
            guard own.isAtEnd else { return }
            exchanges[number]?.sides[side].isReceiving = false
            close(number, side)
        } else {
            exchanges[number]?.sides[side].isReceiving = false
            guard let message = exchanges[number]?.sides[side].inbox.removeFirst() else { return }
            feed(.exchange(id, .received(message)), to: own.node)
        }
        settle(own.node)
    }

    // MARK: - Ends

    /// Closes one side. The other side still receives what was sent, then the end.
    private func close(_ number: Int, _ side: Int) {
        guard let exchange = exchanges[number], !exchange.sides[side].isClosed, let id = exchange.sides[side].id else {
            return
        }
        exchanges[number]?.sides[side].isClosed = true
        let own = exchange.sides[side]
        if nodes[own.node].epoch == own.epoch {
            nodes[own.node].process?.exchanges[id] = nil
            feed(.exchange(id, .ended(nil)), to: own.node)
        }
        if exchange.sides[1 - side].isClosed || exchange.isCut {
            exchanges[number] = nil
        } else {
            schedule(.exchange(.message(number, side: 1 - side, nil)), at: nextArrival(number, 1 - side))
        }
    }

    /// A core gives up an exchange because its peer missed a deadline.
    func abandon(_ id: ExchangeID, on index: Int) {
        guard let (number, side) = nodes[index].process?.exchanges[id] else { return }
        // Like the real driver: messages that were sent still arrive, followed by a proper end.
        if exchanges[number]?.isOpen == true {
            close(number, side)
        } else {
            breakExchange(number, side: side, seen: .closed)
        }
    }

    /// Breaks the connection. This side sees `error`, and the other side sees that the connection was closed.
    func breakExchange(_ number: Int, side: Int, seen error: ExchangeError) {
        guard let exchange = exchanges.removeValue(forKey: number) else { return }
        for (place, own) in exchange.sides.enumerated() where !own.isClosed {
            guard let id = own.id, nodes[own.node].epoch == own.epoch, let process = nodes[own.node].process else {
                continue
            }
            process.exchanges[id] = nil
            order(.exchange(id, .ended(place == side ? error : .closed)), on: own.node)
        }
    }

    /// Breaks all exchanges of a node whose process has ended.
    func breakExchanges(of index: Int) {
        for number in exchanges.keys.sorted() {
            guard let exchange = exchanges[number] else { continue }
            if let side = exchange.sides.firstIndex(where: { $0.node == index }) {
                breakExchange(number, side: side, seen: .closed)
            }
        }
    }
}
