internal import ACSReports
package import ACSRuntime

/// Switches off one mechanism at a time and counts the checkers that notice. A mechanism that none of them misses is
/// untested or not needed.
package struct MutationCheck: Sendable {
    /// A mechanism, and the cluster and faults under which it is needed.
    package struct Scene: Sendable {
        /// The mechanism that is switched off.
        package var mechanism: Mechanism
        /// The name of a preset of `Faults`. `rates` replaces some of its rates.
        package var faults: String
        var rates: [String: Double]
        /// The transport of the cluster.
        package var transport: TransportKind
        var store: StoreKind
        package var nodeCount: Int
        /// Seconds of virtual time with faults.
        package var seconds: Int
        var writesPerSecond: Double

        init(
            _ mechanism: Mechanism, _ faults: String, _ transport: TransportKind, nodes: Int = 5, seconds: Int = 30,
            writes: Double = 20, store: StoreKind = .memory, rates: [String: Double] = [:]
        ) {
            self.store = store
            self.rates = rates
            writesPerSecond = writes
            self.mechanism = mechanism
            self.faults = faults
            self.transport = transport
            nodeCount = nodes
            self.seconds = seconds
        }

        /// The preset and the rates that differ from it, as on the command line.
        package var faultsText: String {
            ([faults] + rates.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value.short)" }).joined(separator: " ")
        }
    }

    /// The results of one scene over some seeds.
    package struct Finding: Sendable {
        package var scene: Scene
        /// Number of seeds with a violation while everything was on.
        package var failedWith: Int
        /// Number of seeds with a violation while the mechanism was off.
        package var failedWithout: Int
        /// The checkers that noticed, and in how many seeds.
        package var checkers: [Violation.Checker: Int]

        /// The mechanism is missed, and nothing else is wrong.
        package var isNoticed: Bool { failedWith == 0 && failedWithout > 0 }
    }

    /// The scenes with random faults. `MechanismTests` has scripts and studies for the other mechanisms.
    package static let scenes: [Scene] = [
        Scene(.walks, "crashes", .udp),
        Scene(.walks, "cuts", .zmq),
        Scene(.gapPull, "loss", .udp, nodes: 16),
        Scene(.eagerBroadcast, "none", .udp),
        Scene(.eagerBroadcast, "none", .zmq),
        Scene(.relays, "loss", .udp, nodes: 40, seconds: 20),
        Scene(.heartbeats, "loss", .udp, nodes: 12),
        // With few writes, no later change of the same writer reveals a missed one.
        Scene(.heads, "none", .udp, nodes: 90, seconds: 24, writes: 8),
        Scene(.readiness, "none", .udp, seconds: 60, rates: ["crashes": 8]),
        Scene(.failover, "donors", .udp),
        // One node with few writes. Otherwise the other clocks or the rows would show the time after a restart.
        Scene(.durableClock, "clocks", .udp, nodes: 1, seconds: 120, writes: 1, rates: ["any-clock": 1]),
        // All nodes lose power at once. Otherwise another node would still have the write.
        Scene(.sync, "crashes", .udp, nodes: 3, seconds: 120, store: .sqlite),
        Scene(
            .syncedPromises, "unsynced", .udp, nodes: 2, seconds: 120, writes: 5, store: .sqlite,
            rates: ["clock-boots": 6, "power-losses": 30]),
        Scene(.arrivalStamps, "hangs", .udp, nodes: 3, seconds: 90),
        Scene(.diskWatch, "hangs", .udp, nodes: 3, seconds: 90, writes: 5),
        Scene(.clockHold, "clocks", .udp, seconds: 120),
        // A session must begin on a slow time, and last until that time is corrected.
        Scene(
            .expiryShift, "tills", .udp, nodes: 2, seconds: 180, writes: 2,
            rates: [
                "sessions": 1_200, "any-clock": 0, "quick-collection": 0, "leaves": 0, "crashes": 0, "closing-times": 0,
            ]),
        // The last writes of a node that leaves must be lost on their way to both others.
        Scene(.handOver, "farewells", .udp, nodes: 3, seconds: 180, writes: 100, rates: ["bursts": 8]),
        Scene(.refutation, "pauses", .udp, seconds: 90),
        Scene(.suspicion, "pauses", .udp, seconds: 60),
        Scene(.pauseClock, "distant", .udp, seconds: 90),
        Scene(.indirectProbes, "bridges", .udp),
        Scene(.rejoining, "cuts", .udp, seconds: 60),
        // Two parts that have never met, behind one host name.
        Scene(.rejoining, "names", .udp, seconds: 60),
        // After a power cut, a node with a wiped database is the first to start.
        Scene(.startWait, "none", .udp, nodes: 3, seconds: 90, rates: ["lost-disks": 6, "power-losses": 8]),
        // All nodes start at once, after the seeds have gone for good.
        Scene(.memory, "none", .udp, seconds: 60, rates: ["gone-seeds": 1, "power-losses": 10]),
        // Disks stay full for up to 25 s.
        Scene(
            .standing, "donors", .udp, seconds: 60,
            rates: ["crashes": 0, "donor-deaths": 0, "full-disks": 4]),
        // A flip hits only rows that have left the log, so these scenes need many.
        Scene(
            .checksums, "none", .udp, nodes: 3, seconds: 60, store: .sqlite, rates: ["text-flips": 120, "crashes": 10]),
        Scene(.scrub, "none", .udp, nodes: 3, writes: 60, store: .sqlite, rates: ["text-flips": 120]),
        Scene(
            .changeLog, "none", .udp, nodes: 2, seconds: 10, writes: 5, store: .sqlite, rates: ["outside-writes": 120]),
        Scene(.gc, "none", .udp, nodes: 3, rates: ["quick-collection": 1]),
        Scene(.proposals, "none", .udp, nodes: 3, rates: ["quick-collection": 1]),
        Scene(.roster, "none", .udp, nodes: 3, seconds: 60, rates: ["quick-collection": 1, "crashes": 4]),
        Scene(.offlineCreates, "images", .udp, nodes: 3, seconds: 90, writes: 5),
        Scene(.resurrectionFilter, "guests", .udp, nodes: 3),
        Scene(.guests, "guests", .zmq, nodes: 3),
        Scene(.floorDoubt, "none", .udp, nodes: 3, seconds: 60, rates: ["quick-collection": 1, "snapshots": 6]),
        Scene(.startWait, "none", .zmq, nodes: 3, seconds: 60, rates: ["silent-seeds": 10]),
        // A node with a full disk does not take the new key.
        Scene(.keyRefusals, "none", .udp, seconds: 120, writes: 1, rates: ["key-rotations": 10, "full-disks": 10]),
        Scene(.absentKeyHolders, "none", .udp, seconds: 180, writes: 1, rates: ["key-rotations": 4, "leaves": 10]),
        Scene(.keyTickets, "none", .udp, seconds: 120, writes: 1, rates: ["key-rotations": 6]),
        Scene(.keyringFile, "none", .zmq, seconds: 120, writes: 1, rates: ["key-rotations": 6, "crashes": 10]),
        Scene(.keyRetries, "none", .zmq, nodes: 3, writes: 1, rates: ["key-rotations": 10]),
        // A node must be down during a whole rotation, and no later command may tell it the name.
        Scene(.keyWatch, "none", .udp, nodes: 9, seconds: 240, writes: 1, rates: ["key-rotations": 3, "leaves": 20]),
        Scene(.tokenWait, "sessions", .udp, nodes: 3, writes: 2),
        Scene(.confirmations, "sessions", .zmq, nodes: 3, writes: 2),
        Scene(
            .knownCluster, "sessions", .udp, nodes: 3, seconds: 180, writes: 2,
            rates: ["silent-seeds": 20, "crashes": 0]),
        Scene(.batchStamp, "none", .udp, nodes: 3, writes: 2, rates: ["sessions": 1_200]),
        Scene(.neverStamp, "cuts", .udp, nodes: 3, seconds: 60, writes: 2, rates: ["sessions": 1_200, "splits": 8]),
        Scene(.hiddenDelete, "cuts", .udp, nodes: 3, seconds: 60, writes: 2, rates: ["sessions": 1_200, "splits": 8]),
        Scene(.conflicts, "cuts", .zmq, nodes: 3, rates: ["records": 1, "splits": 8]),
        Scene(.unknownFields, "none", .udp, nodes: 3, rates: ["records": 1, "crashes": 10]),
        Scene(
            .tableEdits, "none", .udp, nodes: 3, seconds: 10, writes: 5, store: .sqlite,
            rates: ["records": 1, "outside-writes": 120]),
        Scene(
            .editBarrier, "none", .udp, nodes: 3, seconds: 10, writes: 5, store: .sqlite,
            rates: ["records": 0.5, "outside-writes": 240, "leaves": 12]),
    ]

    /// The plan of one run, with or without the mechanism.
    package static func plan(_ scene: Scene, isOff: Bool) -> Run.Plan {
        var plan = Run.Plan()
        plan.options.faults = Faults.presets[scene.faults] ?? Faults()
        for (name, rate) in scene.rates {
            if let path = Faults.rates[name] { plan.options.faults[keyPath: path] = rate }
        }
        // No mechanism is there for full records alone, and those refuse the writes that a scene needs.
        if plan.options.faults.sets > 0 { plan.options.faults.smallLimits = 0 }
        plan.options.transport = scene.transport
        plan.options.store = scene.store
        plan.options.nodeCount = scene.nodeCount
        plan.options.without = isOff ? [scene.mechanism] : []
        plan.chaosTime = .seconds(scene.seconds)
        plan.writesPerSecond = scene.writesPerSecond
        plan.healTime = .seconds(30)
        return plan
    }

    /// Runs each seed twice, with the mechanism and without it. Blocks the calling thread and throws like
    /// `Campaign.run`.
    package static func finding(
        _ scene: Scene, seeds: ClosedRange<UInt64>, threadCount: Int
    ) throws(SystemThread.Refused) -> Finding {
        var finding = Finding(scene: scene, failedWith: 0, failedWithout: 0, checkers: [:])
        try Campaign.run(seeds, plan: { _ in plan(scene, isOff: false) }, threadCount: threadCount) { result in
            if !result.violations.isEmpty { finding.failedWith += 1 }
            return true
        }
        try Campaign.run(seeds, plan: { _ in plan(scene, isOff: true) }, threadCount: threadCount) { result in
            if !result.violations.isEmpty { finding.failedWithout += 1 }
            for checker in Set(result.violations.map(\.checker)) { finding.checkers[checker, default: 0] += 1 }
            return true
        }
        return finding
    }
}
