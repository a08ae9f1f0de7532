internal import ACSReplicatedData
internal import Transport

/// Clients that send each request with an `Idempotency-Key`, and repeat it on any node that holds its records. They do not wait for an answer first,
/// so a repeat may follow a success whose answer was lost, or overtake a request that was given up.
///
/// Other clients meanwhile set and delete the counters, and edit or delete the orders.
final class Repeats {
    /// The counters that are in use at one time.
    private static let counterCount: Int = 3
    private static let longestPause: Duration = .seconds(10)

    private let end: EngineInstant
    /// For each of these counters: its number, and the digits that are taken.
    private var counters: [(number: Int, digitCount: Int)] = (0..<counterCount).map { ($0, 0) }

    init(end: EngineInstant) { self.end = end }

    /// Schedules the next request, which schedules the one after it.
    func schedule(in world: World) {
        guard world.options.faults.repeats > 0 else { return }
        let wait: Duration = world.repeats.pause(upTo: .seconds(120 / world.options.faults.repeats))
        guard world.now + wait < end else { return }
        world.perform(in: wait) { [self] world in
            sell(in: world)
            if world.repeats.pick(6) == 0 { disturbCounter(in: world) }
            schedule(in: world)
        }
    }

    private func sell(in world: World) {
        var request = KeyedRequest(number: world.repeats.nextNumber(), hasOrder: world.repeats.pick(2) == 0)
        let first: Int = world.repeats.pick(Self.counterCount)
        request.increments = (0...world.repeats.pick(2)).map {
            nextDigit(of: (first + $0) % Self.counterCount, in: world)
        }
        // A request writes the records of one site at most.
        let ownSite: String? = request.hasOrder ? world.site(numbered: Int(request.number)) : nil
        let site: String? = request.increments.compactMap { SiteKeys.site(of: $0.key) }.first ?? ownSite
        request.increments.removeAll { ![nil, site].contains(SiteKeys.site(of: $0.key)) }
        request.site = site
        var delay: Duration = .zero
        for _ in 0...world.repeats.pick(4) {
            act(after: delay, at: site, in: world) { [request] world, index in world.send(request, on: index) }
            delay += world.repeats.pause(upTo: world.repeats.pick(2) == 0 ? .milliseconds(2) : Self.longestPause)
        }
        guard let order = request.orderKey else { return }
        let sequels: [[WriteKind]] = [[], [.delete], [Self.edit("paid")], [Self.edit("paid"), Self.edit("sent")]]
        for kind in sequels[world.repeats.pick(sequels.count)] {
            act(after: world.repeats.pause(upTo: Self.longestPause / 3), at: site, in: world) { world, index in
                world.write(
                    kind, keys: [order.string], on: index, timeToLive: nil, request: world.sessions.nextRequest())
            }
        }
    }

    private static func edit(_ text: String) -> WriteKind { .update(text: text, completed: nil) }

    /// The counters with an even number are never deleted, and every third one is never set.
    private func disturbCounter(in world: World) {
        let place: Int = world.repeats.pick(Self.counterCount)
        let number: Int = counters[place].number
        let digit: KeyedRequest.Increment = nextDigit(of: place, in: world)
        act(after: .zero, at: SiteKeys.site(of: digit.key), in: world) { world, index in
            if !number.isMultiple(of: 2), world.repeats.pick(2) == 0 {
                world.write(.delete, key: digit.key.string, on: index)
            } else if !number.isMultiple(of: 3) {
                world.assign(digit.amount, to: digit.key, on: index)
            }
        }
    }

    /// A counter without a free digit gives way to a new one.
    private func nextDigit(of place: Int, in world: World) -> KeyedRequest.Increment {
        let (number, digit): (Int, Int) = counters[place]
        let isLast: Bool = digit + 1 == RepeatLedger.digitCount
        counters[place] = isLast ? ((counters.map(\.number).max() ?? 0) + 1, 0) : (number, digit + 1)
        // Shared counters and those of sites are both deleted, and both set.
        let key: String = SiteKeys.key("till-\(number)", at: world.site(numbered: number / 2))
        return KeyedRequest.Increment(
            key: ByteString(key), amount: RepeatLedger.amount(ofDigit: digit))
    }

    private func act(after delay: Duration, at site: String?, in world: World, _ action: @escaping (World, Int) -> Void)
    {
        guard world.now + delay < end else { return }
        world.perform(in: delay) { action($0, $0.holder(of: site, for: $0.repeats.pick($0.nodes.count))) }
    }
}

extension World {
    /// A client sends the request, for the first time or again. `false` when the node does not take it.
    @discardableResult
    func send(_ request: KeyedRequest, on index: Int) -> Bool {
        let keys: [String] = request.writes.map(\.key.text.string)
        guard var write = clientWrite(.create(text: request.orderText), keys: keys, on: index) else { return false }
        write.keyed = request
        write.keyed?.hasReceiptOfHub = options.without.contains(.siteReceipts) && nodes[index].place?.isHub == true
        repeats.note(request)
        return commit(.write(write), on: index)
    }

    /// A client without a key sets a counter of keyed requests.
    func assign(_ amount: Int64, to key: ByteString, on index: Int) {
        let kind: WriteKind = .update(text: KeyedRequest.counterText, completed: nil)
        guard var write = clientWrite(kind, keys: [key.string], on: index) else { return }
        write.record = KeyedRequest.write(.patch, toCounter: key)
        write.record?.changes.values.append((Things.count, FieldValue(.integer(amount))))
        commit(.write(write), on: index)
    }
}
