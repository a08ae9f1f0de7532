internal import ACSCluster
internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// One run of one seed. The cluster starts, clients write while faults strike, everything is mended, and the checkers
/// look.
package struct Run {
    package struct Plan: Sendable {
        /// The cluster and its faults.
        package var options = WorldOptions()
        /// How long clients write and faults strike.
        package var chaosTime: Duration = .seconds(60)
        /// How long a mended cluster may take until it is whole and equal. Most take much less.
        package var healTime: Duration = .seconds(60)
        /// Writes a second, of all clients together.
        package var writesPerSecond = 20.0
        /// Number of todos that all clients write to, so that they contend.
        package var sharedKeys = 20

        /// Three nodes, a minute, 20 writes a second, no faults.
        package init() {}

        /// Gives all nodes the profile `wan`, whose failures take a minute to show.
        package mutating func useWideAreaProfile() {
            (options.membership, options.replication) = (.init(.wan), .init(.wan))
            (options.replication.gcInterval, healTime) = (.seconds(10), .seconds(300))
        }
    }

    /// The result of one run.
    package struct Result: Sendable {
        /// The seed that was run.
        package var seed: UInt64
        /// Broken promises; empty for a good run.
        package var violations: [Violation]
        /// Counts of what happened.
        package var stats: WorldStats
        /// Writes that clients were told are done.
        package var acknowledgedCount: Int
        /// Those of them that the checkers have let go, by the limit that allows it.
        package var exemptions: [Excuse: Int]
        /// Time from the end of all faults until everything was whole and equal; `nil` where that did not happen.
        package var healedAfter: Duration?
        /// Equal for equal runs.
        package var fingerprint: UInt64
        /// How fast writes spread; `nil` where more than packets went wrong.
        package var spread: Spread?
    }

    private let plan: Plan
    private let seed: UInt64
    private let world: World

    /// Runs one seed. `watch` gets a line for each notable event.
    package static func result(of plan: Plan, seed: UInt64, watch: ((String) -> Void)? = nil) -> Result {
        Run(plan, seed: seed, watch).run()
    }

    private init(_ plan: Plan, seed: UInt64, _ watch: ((String) -> Void)?) {
        self.plan = plan
        self.seed = seed
        world = World(plan.options, seed: seed, watch: watch)
        if plan.options.faults.onlyTouchPackets { world.spread = Spread() }
    }

    private func run() -> Result {
        Chaos(faults: plan.options.faults, end: .zero + .seconds(3) + plan.chaosTime).beginEarly(in: world)
        for index in world.nodes.indices {
            world.perform(in: world.generator.duration(in: .zero...(.milliseconds(500)))) { $0.start(index) }
        }
        world.run(until: .zero + .seconds(3))
        let end = world.now + plan.chaosTime
        Chaos(faults: plan.options.faults, end: end).begin(in: world)
        Workload(plan: plan, end: end).schedule(in: world)
        Sessions(end: end).schedule(in: world)
        Stories(end: end).schedule(in: world)
        Repeats(end: end).schedule(in: world)
        while world.now < end {
            world.admitMembers()
            world.run(until: min(end, world.now + .seconds(1)))
            world.checkBounds()
            world.checkStarts()
            for node in world.present {
                world.checkTime(of: node)
                world.checkOneTime(of: node)
            }
            world.checkViews()
        }
        let healedAfter = heal()
        world.checkTombstones()
        world.checkViews()
        world.checkData()
        world.checkLives()
        world.checkFiles()
        world.checkDisks()
        world.checkSpread()
        world.checkRotation()
        for node in world.present {
            let root = node.replica.summary.root
            world.trace.note(UInt64(truncatingIfNeeded: root), UInt64(truncatingIfNeeded: root >> 64))
        }
        return Result(
            seed: seed, violations: world.violations, stats: world.stats,
            acknowledgedCount: world.ledger.acknowledgedCount,
            exemptions: world.excuses.counts, healedAfter: healedAfter,
            fingerprint: world.fingerprint, spread: world.spread)
    }

    /// Mends everything, and waits until the cluster is whole and equal again.
    private func heal() -> Duration? {
        world.mend()
        world.repairKeys()
        let start = world.now
        // A node that has just started moves its slow expiries within its first second.
        if plan.options.faults.clockBoots > 0 { world.run(until: start + .seconds(1)) }
        var nextLook = start + World.operatorPatience
        while world.now < start + plan.healTime {
            world.run(until: world.now + .milliseconds(50))
            if world.now >= nextLook {
                world.followStatus()
                world.repairKeys()
                nextLook = world.now + World.operatorPatience
            }
            let areProved = world.present.allSatisfy { $0.process?.isProving == false }
            if areProved, world.areSynced, world.areEqual, world.isWhole, world.isQuiet { return world.now - start }
        }
        if !world.isWhole { world.violate(.notWhole, "after \(plan.healTime)") }
        if !world.areReady { world.violate(.notWhole, "not all are open after \(plan.healTime)") }
        if world.present.contains(where: { $0.process?.isProving == true }) {
            world.violate(.notWhole, "the proof of a saved tree has not ended after \(plan.healTime)")
        }
        if !world.areSynced { world.violate(.notWhole, "not all are synced after \(plan.healTime)") }
        return nil
    }
}

/// The clients of all nodes. They create, change, tick and delete todos, many of them the same ones.
struct Workload {
    let plan: Run.Plan
    let end: EngineInstant

    /// Schedules the next write, which schedules the one after it.
    func schedule(in world: World) {
        let mean = 1e9 / max(plan.writesPerSecond, 0.001)
        let uniform = Double.random(in: Double.leastNonzeroMagnitude..<1, using: &world.generator)
        let wait = Duration.nanoseconds(Int64(-Chaos.logarithm(uniform) * mean))
        guard world.now + wait < end else { return }
        world.perform(in: wait) { world in
            write(in: world)
            let key: String = key("shared", world.pick(0..<plan.sharedKeys), in: world)
            world.checkRead(ByteString(key), on: world.holder(ofKey: key, for: world.pick(0..<world.nodes.count)))
            schedule(in: world)
        }
    }

    /// The number decides whether the key is that of a record, and of which site.
    private func key(_ name: String, _ number: Int, in world: World) -> String {
        if let site = world.site(numbered: number) { return SiteKeys.key("\(name)-\(number)", at: site) }
        let isRecord = Double(number * 37 % 100) < plan.options.faults.records * 100
        return "\(isRecord ? Things.name + "/" : "")\(name)-\(number)"
    }

    private func write(in world: World) {
        let index = world.pick(0..<world.nodes.count)
        world.writeCount += 1
        let number = world.writeCount
        let shared = key("shared", world.pick(0..<plan.sharedKeys), in: world)
        func write(_ kind: WriteKind, key: String) {
            world.write(kind, key: key, on: world.holder(ofKey: key, for: index))
        }
        if world.limits != .standard, world.chance(0.3) { world.visitFloor(on: index) }
        if world.hasQuickGC, world.chance(0.5) {
            // No client creates these todos again, so a todo that comes back stays visible.
            let key = key("own", world.pick(max(0, number - 200)..<number), in: world)
            write(world.chance(0.7) ? .delete : .update(text: "text \(number)", completed: nil), key: key)
        }
        switch world.pick(0..<10) {
        case 0..<3: write(.create(text: "text \(number)"), key: key("own", number, in: world))
        case 3..<5: write(.create(text: "text \(number)"), key: shared)
        case 5..<7: write(.update(text: "text \(number)", completed: nil), key: shared)
        case 7..<8: write(.update(text: nil, completed: world.chance(0.5)), key: shared)
        case 8..<9:
            // Too large for a datagram.
            let text = String(repeating: "long ", count: 400)
            write(.update(text: text, completed: nil), key: shared)
        default: write(.delete, key: shared)
        }
    }
}

extension World {
    /// Ends all faults: the network is whole, disks work, and all nodes run. Only clocks that boot wrong are set.
    func mend() {
        isMended = true
        network.mendAll(at: now)
        cancelActions()
        for node in present {
            if options.faults.clockBoots > 0 { (node.clock.bootMilliseconds, node.clock.offsetMilliseconds) = (nil, 0) }
            node.fillDisk(false)
            node.setFaults { ($0.failedReads, $0.failedWrites, $0.failedSyncs) = (0, 0, 0) }
            node.disk.slowUntil = .zero
            node.disk.wellSince = now
            if node.isCopy { replaceCopy(node.index) }
            // A process that has said farewell does not start again by itself.
            if node.process?.isLeaving == true { kill(node.index) }
            order(.stay, on: node.index)
            if node.disk.isSpoilt { discardDatabase(of: node.index, for: nil) }
            if node.disk.needsRestart { kill(node.index) } else if node.disk.isDamaged { scrub(node) }
            // The next step of the upkeep was among the actions.
            keepUp(node)
            if node.process == nil { start(node.index) }
            if let told = node.process?.core.membership.local.address, told != node.address {
                noticeAddress(of: node.index)
            }
        }
    }

    /// No commit is under way on any node, and all of them are known to callers and peers.
    var isQuiet: Bool { present.allSatisfy(isQuiet) }
}
