internal import ACSCluster
internal import Transport

/// Turns what a transport delivers into inputs of the core: messages, the exchanges of peers, and events. It runs on the
/// driver's actor.
struct TransportListener {
    private let transport: any Transport

    init(_ transport: any Transport) { self.transport = transport }

    /// Runs until cancelled.
    func run(for driver: isolated NodeDriver) async {
        await withDiscardingTaskGroup { group in
            group.addTask { await receiveMembership(for: driver) }
            group.addTask { await receiveChanges(for: driver) }
            for channel in Channel.allCases { group.addTask { await accept(on: channel, for: driver) } }
            group.addTask { await reportEvents(to: driver) }
        }
    }

    /// Handles the membership messages that wait now, before the timers. After a pause of the process, both are due: an
    /// answer that has arrived must count before the time-out of its question. The messages come in parts, so other
    /// inputs have their turns.
    func takeWaiting(for driver: isolated NodeDriver) async {
        let arrivals: BatchQueue<Arrival> = transport.arrivals(on: .membership)
        var count = arrivals.waiting.count
        while count > 0, !Task.isCancelled {
            let batch = arrivals.takeNow(limit: min(count, NodeCore.maxArrivals))
            guard !batch.isEmpty else { return }
            await driver.feed(.arrived(batch, on: .membership))
            count -= batch.count
            await Task.yield()
        }
    }

    private func receiveMembership(for driver: isolated NodeDriver) async {
        let arrivals: BatchQueue<Arrival> = transport.arrivals(on: .membership)
        while let batch = await arrivals.nextTurn(limit: NodeCore.maxArrivals) {
            await driver.feed(.arrived(batch, on: .membership))
        }
    }

    /// Carries out each `.takeChanges`.
    private func receiveChanges(for driver: isolated NodeDriver) async {
        let arrivals: BatchQueue<Arrival> = transport.arrivals(on: .replication)
        while await driver.changeRequests.next() != nil,
            let batch = await arrivals.nextTurn(limit: NodeCore.maxArrivals)
        {
            await driver.feed(.arrived(batch, on: .replication))
        }
    }

    private func accept(on channel: Channel, for driver: isolated NodeDriver) async {
        let exchanges: BatchQueue<any Exchange> = transport.exchanges(on: channel)
        while let batch = await exchanges.nextTurn() {
            for exchange in batch { await driver.serve(exchange, on: channel) }
        }
    }

    private func reportEvents(to driver: isolated NodeDriver) async {
        let queue: BatchQueue<TransportEvent> = transport.events
        while let events = await queue.nextTurn() {
            for event in events { driver.note(event) }
            for case .unheard(let peer, let publisher) in events {
                await driver.feed(.unheard(peer, publisher: publisher))
            }
            let hasConnected: Bool = events.contains { if case .connected = $0 { true } else { false } }
            if hasConnected { await driver.feed(.connected) }
        }
    }
}
