internal import ACSCluster
internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// An office that is off each night, and ten shops that restart daily. No two shops run together.
///
/// docs/internals/simulation.md has the method. `ShopLedger` takes the place of the world's checkers, whose ledgers would
/// grow with each write.
package final class ShopStudy {
    private enum Link { case up, downAtFirst, down }

    private struct Shop {
        /// It does not reach the others before this day.
        var returnDay: Int = 0
        var sellsWhileAway: Bool = false
        /// It has not delivered its writes since its eviction.
        var wasEvicted: Bool = false
        /// Its file is a backup that has not met the others yet.
        var isOutdated: Bool = false
        var isEmpty: Bool = true
        var rescuedCount: Int = 0
    }

    static let office: Int = 0
    static let shops: Range<Int> = 1..<11
    static let dayMilliseconds: Int64 = 70_000
    /// Deletes, history and conflicts stay for so long.
    private static let weekMilliseconds: Int64 = 7 * dayMilliseconds
    /// The calendar of accidents repeats after so many days.
    static let monthDays: Int = 30
    /// After a start, the errands begin this late, or once the shop serves.
    private static let warmUp: Duration = .seconds(3)
    private static let errandTime: Duration = .seconds(2)
    /// A shop that does not serve this long after its start refuses its sales. It may wait for a killed peer to fail.
    private static let patience: Duration = .seconds(10)

    /// The figures so far.
    package private(set) var report = ShopReport()
    private let world: World
    private let clients: ShopClients
    private var sites = [Shop](repeating: Shop(), count: ShopStudy.shops.upperBound)
    private var backup: (shop: Int, file: any NodeDatabase)?
    /// The node ids that have gone with a disk.
    private var formerIDs: Set<NodeID> = []
    /// A shop has started without a link today, or with another disk. The office may need a further day to be synced.
    private var hasMissedShop: Bool = false

    private var day: Int { clients.day }
    /// All links are up on the first day of a month, and on the day before an eviction.
    private var isCalm: Bool { [1, 11].contains(day % Self.monthDays) }

    /// Runs day 0, on which the shops join in turns. Takes transport, store and switches from `options`.
    package init(_ options: WorldOptions, seed: UInt64, watch: ((String) -> Void)? = nil) {
        var options: WorldOptions = options
        options.nodeCount = Self.shops.upperBound
        options.hasCheckers = false
        options.faults.loss = 0.005
        options.faults.delay = .milliseconds(2)...(.milliseconds(15))
        options.faults.clockSpread = .milliseconds(50)
        options.replication.tombstoneRetention = .milliseconds(Self.weekMilliseconds)
        // A node without a link waits this long before it serves, and the default would outlast a shift.
        options.membership.joining.joinTimeout = .seconds(1)
        world = World(options, seed: seed, watch: watch)
        clients = ShopClients(world)
        // Two shops become seeds too, once they exist.
        world.removedSeeds = Set(Self.shops)
        start(Self.office)
        // The founding of a cluster takes two nodes that have run for 6 s, which is longer than a shift.
        start(Self.shops.lowerBound)
        pass(.seconds(15))
        clients.stock()
        world.leave(Self.shops.lowerBound)
        pass(.seconds(3))
        runShifts()
        world.removedSeeds = []
    }

    /// Runs the next day, and adds it to the report.
    package func runDay() {
        clients.day += 1
        world.say("day \(day)")
        causeAccident()
        pass(.milliseconds(500))
        // No shop runs now, so the office starts without a proof.
        world.end(Self.office, world.chance(0.5) ? .closed : .powerCut)
        start(Self.office)
        hasMissedShop = false
        runShifts()
        report.nights.append(inspectOffice())
    }

    /// Lets all sites run together for the first time. They must become equal, with every acknowledged write.
    package func finish() {
        clients.day += 1
        for shop in Self.shops { start(shop) }
        var wereEqual: Bool = false
        for _ in 0..<Self.dayMilliseconds / 100 {
            pass(.milliseconds(100))
            wereEqual = wereEqual || world.areEqual && world.areSynced
        }
        for shop in Self.shops { clients.noteDelivery(from: shop, through: day, wasEvicted: sites[shop].wasEvicted) }
        _ = inspectOffice()
        if !wereEqual { report.note(["the sites do not become equal and synced"], on: day) }
    }

    // MARK: Nights

    private func causeAccident() {
        let shop: Int = world.pick(Self.shops)
        switch day % Self.monthDays {
        case 4:
            replaceDisk(of: shop, with: nil)
            sites[shop].isEmpty = true
        // The restored backup is 2 or 12 days old.
        case 6 where backup == nil, 26 where world.chance(0.5):
            let id = NodeID(world.generator.next() | 1)
            backup = (shop, world.nodes[shop].replica.restored(as: id, seed: world.diskGenerator.next()))
        case 8:
            guard let taken = backup.take() else { return }
            replaceDisk(of: taken.shop, with: taken.file)
            sites[taken.shop].isOutdated = true
        case 12:
            world.evict(world.nodes[shop].nodeID, on: Self.office)
            sites[shop].returnDay = day + (world.chance(0.5) ? 3 : 10)
            sites[shop].sellsWhileAway = world.chance(0.5)
            sites[shop].wasEvicted = true
        default: break
        }
    }

    private func replaceDisk(of shop: Int, with file: (any NodeDatabase)?) {
        world.say("\(world.nodes[shop].name) gets \(file == nil ? "an empty disk" : "a backup")")
        formerIDs.insert(world.nodes[shop].nodeID)
        world.discardDatabase(of: shop, for: file, isExempt: false)
        clients.ledger.noteLostDisk(of: shop)
    }

    private func inspectOffice() -> ShopReport.Night {
        let office: SimulatedNode = world.nodes[Self.office]
        var night = ShopReport.Night()
        var living: [UserRecord] = []
        for row in office.replica.rows.values where !row.header.isDeleted {
            guard !Receipt.isKey(row.key) else {
                night.receiptCount += 1
                continue
            }
            night.dataBytes += row.bytes.count
            if Conflict.isKey(row.key) { night.conflictCount += 1 }
            guard let record = row.record, !Conflict.isKey(record.key) else { continue }
            night.formerBytes += formerBytes(in: record)
            if record.isAlive(at: world.trueMilliseconds) { living.append(record) } else { night.expiredCount += 1 }
            if record.key == ShopClients.customers {
                night.elementCount += record.entries.count
            } else {
                night.shareCount += record.entries.count
            }
        }
        report.note(clients.judge(living), on: day)
        let isSynced: Bool = office.process?.withCore { $0.replication.isSynced } == true
        if !isSynced { world.say("the office is NOT SYNCED") }
        night.overdueCount = office.replica.rows.values.count { row in
            let age: Int64 = world.trueMilliseconds - row.header.latestStamp.time.milliseconds
            return row.header.isDeleted && age > Self.weekMilliseconds + ShopReport.graceDays * Self.dayMilliseconds
        }
        night.livingCount = living.count
        night.formerCount = formerIDs.count
        night.tombstoneCount = office.replica.gc.tombstoneCount
        night.sentBytes = world.stats.packetBytes + world.stats.exchangeBytes
        night.writeCount = clients.writeCount
        night.refusalCount = clients.refusalCount
        night.unsyncedDayCount = (report.nights.last?.unsyncedDayCount ?? 0) + (isSynced || hasMissedShop ? 0 : 1)
        night.rescuedCount = sites.reduce(office.replica.rescuedCount) { $0 + $1.rescuedCount }
        return night
    }

    /// What the replaced disks have left in the record for good. Their elements go like any others.
    private func formerBytes(in record: UserRecord) -> Int {
        let isSet: Bool = record.key == ShopClients.customers
        let rest = UserRecord(
            key: record.key, presence: record.presence, since: record.since, fields: record.fields,
            entries: record.entries.filter { isSet && !$0.isNote || !formerIDs.contains($0.stamp.origin) },
            marks: record.marks.filter { !formerIDs.contains($0.origin) })
        return EncodedRow(record).bytes.count - EncodedRow(rest).bytes.count
    }

    // MARK: Days

    private func runShifts() {
        let evening: EngineInstant = world.now + .milliseconds(Self.dayMilliseconds)
        after(.milliseconds(world.pick(4_000..<56_000))) { $0.clients.deleteOrders() }
        pass(.seconds(1))
        for shop in Self.shops.shuffled(using: &world.generator)
        where day >= sites[shop].returnDay || sites[shop].sellsWhileAway {
            pass(.milliseconds(world.pick(0..<500)))
            open(shop)
            let latest: EngineInstant = world.now + Self.patience * 2
            while world.nodes[shop].process != nil, world.now < latest { pass(.milliseconds(100)) }
            guard world.nodes[shop].process != nil else { continue }
            report.note(["\(world.nodes[shop].name) does not stop"], on: day)
            world.kill(shop)
        }
        pass(max(evening - world.now, .seconds(1)))
        world.network.mendAll(at: world.now)
    }

    private func chooseLink(of shop: Int) -> Link {
        if day < sites[shop].returnDay { return .down }
        // An empty node has nothing to sell.
        if sites[shop].isEmpty || isCalm { return .up }
        guard world.chance(sites[shop].isOutdated ? 0.5 : 0.08) else { return .up }
        // An evicted shop stops serving while it rejoins, as the manual says. So it meets the office before it opens.
        return world.chance(0.5) || sites[shop].wasEvicted ? .down : .downAtFirst
    }

    private func open(_ shop: Int) {
        let link: Link = chooseLink(of: shop)
        if link != .up && day >= sites[shop].returnDay || sites[shop].isEmpty || sites[shop].isOutdated {
            hasMissedShop = true
        }
        if link != .up { setLink(of: shop, isUp: false) }
        if link == .downAtFirst { after(.seconds(3)) { $0.setLink(of: shop, isUp: true) } }
        start(shop)
        sellOnceReady(in: shop, link, startedAt: world.now)
    }

    private func sellOnceReady(in shop: Int, _ link: Link, startedAt: EngineInstant) {
        let waited: Duration = world.now - startedAt
        guard world.isServing(shop) || waited >= Self.patience else {
            return after(.milliseconds(10)) { $0.sellOnceReady(in: shop, link, startedAt: startedAt) }
        }
        clients.run(.sale, in: shop)
        let pause: Duration = max(Self.warmUp - waited, .zero)
        // A till that acted on an outdated file would contradict its own later writes, with no single right result.
        let errands: [ShopClients.Errand] =
            sites[shop].isOutdated && link != .up ? [.sale, .login] : ShopClients.Errand.allCases + [.door]
        for (turn, errand) in errands.shuffled(using: &world.generator).enumerated() {
            after(pause + .milliseconds(320 * turn + world.pick(0..<250))) { $0.clients.run(errand, in: shop) }
        }
        after(pause + Self.errandTime) { $0.close(shop, link) }
    }

    /// The last sale is under way when the process is stopped or killed.
    private func close(_ shop: Int, _ link: Link) {
        let isKilled: Bool = world.chance(0.1)
        clients.run(.sale, in: shop)
        if link == .up {
            clients.noteDelivery(from: shop, through: isKilled ? day - 1 : day, wasEvicted: sites[shop].wasEvicted)
            sites[shop] = Shop(isEmpty: false)
        }
        sites[shop].rescuedCount = world.nodes[shop].replica.rescuedCount
        guard isKilled else { return world.leave(shop) }
        world.perform(in: .microseconds(world.pick(0..<1_500))) { $0.end(shop, $0.chance(0.5) ? .killed : .powerCut) }
    }

    private func setLink(of shop: Int, isUp: Bool) {
        world.say("the link of \(world.nodes[shop].name) is \(isUp ? "up" : "down")")
        for other in world.nodes.indices where other != shop {
            for (from, to) in [(shop, other), (other, shop)] {
                if isUp { world.network.mend(from, to, at: world.now) } else { world.network.cut(from, to) }
            }
        }
    }

    private func start(_ site: Int) {
        world.nodes[site].files?.declaration.next = .whole
        world.nodes[site].replica.historyMilliseconds = Self.weekMilliseconds
        world.start(site)
    }

    private func pass(_ time: Duration) { world.run(until: world.now + time) }

    private func after(_ delay: Duration, _ action: @escaping (ShopStudy) -> Void) {
        world.perform(in: delay) { [unowned self] _ in action(self) }
    }
}
