internal import ACSCluster
internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// Measures a cluster of a given size: how fast writes spread, what traffic it needs, and how soon dead nodes are
/// noticed.
package struct PlanningStudy {
    /// What was measured with one size of cluster. Times are in seconds. Bytes are those on the wire, headers included.
    package struct Finding: Codable, Sendable {
        package var nodes: Int
        /// The name of the transport.
        package var transport: String
        /// Percent of packets that were lost.
        package var lossPercent: Double
        /// Writes a second, as asked for.
        package var writesPerSecond: Double
        /// From the first start until every node was open and saw every other; `nil` if that took more than two
        /// minutes.
        package var formedSeconds: Double?
        /// Writes that were committed.
        package var writes: Int
        /// The median time until half of the nodes had a write.
        package var halfSeconds: Double?
        /// The median time until 99 % of the nodes had a write.
        package var mostSeconds: Double?
        /// The median time until all nodes had a write.
        package var allSeconds: Double?
        /// The longest time until all nodes had a write.
        package var slowestSeconds: Double?
        /// Writes that did not reach every node during the run.
        package var unfinishedWrites: Int
        /// How many changes messages a node received again, for each one that was new.
        package var duplicatesPerMessage: Double
        /// Traffic without writes.
        package var idleBytesPerSecondAndNode: Double
        /// Traffic under writes.
        package var loadedBytesPerSecondAndNode: Double
        /// The longest time from a death to the first suspicion.
        package var suspectedSeconds: Double?
        /// The longest time from a death to the first verdict.
        package var failedSeconds: Double?
        /// The longest time from a death until all nodes knew; `nil` where some never did.
        package var knownSeconds: Double?
        /// Verdicts of running members as failed, counted by observer.
        package var falsePositives: Int
        /// Packets that were simulated, to compare with the time that the study took.
        package var packets: Int
    }

    private static let deaths = 3
    private let world: World
    private let writesPerSecond: Double
    private var count: Int { world.nodes.count }

    /// Runs a cluster. `time` is the virtual time after it has formed: a quarter without writes, a half with writes, a
    /// quarter for deaths. The same arguments give the same finding.
    package static func finding(
        _ options: WorldOptions, seed: UInt64, writesPerSecond: Double, time: Duration
    ) -> Finding {
        PlanningStudy(world: World(options, seed: seed), writesPerSecond: writesPerSecond).run(for: time)
    }

    private func run(for time: Duration) -> Finding {
        let formed = form()
        let quarter = time / 4
        // The founding makes every node gossip and walk. A small cluster begins with it after 6 s, a large one later.
        world.run(until: max(world.now, .zero + .seconds(8)))
        while !isFounded, world.now < .zero + .seconds(120) { world.run(until: world.now + .milliseconds(250)) }
        // The first half of the quarter is not measured: it still has traffic from the start.
        world.run(until: world.now + quarter / 2)
        let idle = bytesPerSecond(in: quarter / 2) {}
        world.spread = Spread()
        let before = replicationCounts
        let loaded = bytesPerSecond(in: quarter * 2) { write(until: world.now + quarter * 2 + (.zero - .seconds(3))) }
        let counts = (replicationCounts.received - before.received, replicationCounts.duplicates - before.duplicates)
        let detections = die(in: quarter)
        let spread = world.spread ?? Spread()
        func median(_ times: [Duration]) -> Double? { times.isEmpty ? nil : times[times.count / 2].inSeconds }
        return Finding(
            nodes: count, transport: world.options.transport.rawValue, lossPercent: world.options.faults.loss * 100,
            writesPerSecond: writesPerSecond, formedSeconds: formed?.inSeconds, writes: spread.count,
            halfSeconds: median(spread.halfTimes), mostSeconds: median(spread.mostTimes),
            allSeconds: median(spread.allTimes), slowestSeconds: spread.allTimes.last?.inSeconds,
            unfinishedWrites: spread.unfinishedCount,
            duplicatesPerMessage: Double(counts.1) / Double(max(1, counts.0 - counts.1)),
            idleBytesPerSecondAndNode: idle, loadedBytesPerSecondAndNode: loaded,
            suspectedSeconds: detections.compactMap(\.firstSuspected).max()?.inSeconds,
            failedSeconds: detections.compactMap(\.firstFailed).max()?.inSeconds,
            knownSeconds: detections.contains { $0.allFailed == nil }
                ? nil : detections.compactMap(\.allFailed).max()?.inSeconds,
            falsePositives: world.stats.healthyFailures, packets: world.stats.packets)
    }

    private var isFounded: Bool { world.areSynced && world.nodes.allSatisfy(\.replica.cluster.isFounded) }

    /// Nodes start one after the other, 200 a second, as in a deployment.
    private func form() -> Duration? {
        for index in 0..<count { world.perform(in: .milliseconds(5 * index)) { $0.start(index) } }
        let limit = EngineInstant.zero + .seconds(120)
        while world.now < limit {
            world.run(until: world.now + .milliseconds(250))
            if world.isWhole && world.areReady { return world.now - .zero }
        }
        return nil
    }

    private func bytesPerSecond(in time: Duration, _ prepare: () -> Void) -> Double {
        let before = world.bytesOnWire
        prepare()
        world.run(until: world.now + time)
        return Double(world.bytesOnWire - before) / time.inSeconds / Double(count)
    }

    private func write(until end: EngineInstant) {
        let wait = Duration.nanoseconds(Int64(1e9 / max(writesPerSecond, 0.001)))
        guard world.now + wait < end else { return }
        world.perform(in: wait) { world in
            world.writeCount += 1
            let index = world.pick(0..<world.nodes.count)
            world.write(
                .create(text: "A todo of some forty characters of text."), key: "own-\(world.writeCount)", on: index)
            write(until: end)
        }
    }

    private func die(in time: Duration) -> [Detection] {
        let victims = (0..<min(Self.deaths, count / 3)).map { count - 1 - $0 }
        for (number, victim) in victims.enumerated() {
            world.perform(in: .milliseconds(200 * number)) { $0.killForGood(victim) }
        }
        world.run(until: world.now + time)
        return victims.compactMap { world.detections[$0] }
    }

    private var replicationCounts: (received: Int, duplicates: Int) {
        world.nodes.reduce((0, 0)) { sum, node in
            guard let stats = node.process?.core.replication.stats else { return sum }
            return (sum.0 + stats.receivedMessages, sum.1 + stats.duplicateMessages)
        }
    }
}

extension World {
    /// UDP and IP add 28 bytes to each datagram. TCP, IP and ZMTP add about 60 to each frame, with the acknowledgement.
    private static let datagramHeader = 28
    private static let frameHeader = 60

    /// Bytes that were sent so far, headers included. Exchanges count with their messages only.
    var bytesOnWire: Int {
        let header = options.transport == .udp ? Self.datagramHeader : Self.frameHeader
        return stats.packetBytes + stats.packets * header + stats.exchangeBytes
    }
}
