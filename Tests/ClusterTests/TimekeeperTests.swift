import ACSReplicatedData
import ACSReplication
import Testing
import Transport

@testable import ACSCluster

private let (minute, hour, day): (Int64, Int64, Int64) = (60_000, 3_600_000, 86_400_000)

/// Timekeepers that exchange heartbeats, each with a clock and a file. Days pass in an instant.
private final class Site {
    final class Machine {
        var keeper: Timekeeper?
        var saved = SavedTime()
        /// How far its clock is ahead of the true time.
        var offset: Int64 = 0
        var isCutOff = false
        var delay: Int64 = 0
        var shifts: [ExpiryShift] = []
        var saveCount = 0
        /// What its clock showed when it stopped.
        var lastClock: Int64 = 0
    }

    let machines: [Machine]
    private var now = EngineInstant.zero

    init(_ count: Int) { machines = (0..<count).map { _ in Machine() } }

    /// Machines with right clocks that have run together for an hour.
    static func founded(_ count: Int) -> Site {
        let site = Site(count)
        site.start(0..<count)
        site.run(hour, step: 10_000)
        return site
    }

    var trueTime: Int64 { 1_800_000_000_000 + now.wholeMilliseconds }

    subscript(index: Int) -> Machine { machines[index] }

    func start(_ indices: some Sequence<Int>, offset: Int64? = nil) {
        for machine in indices.map({ machines[$0] }) {
            machine.offset = offset ?? machine.offset
            machine.keeper = Timekeeper(
                machine.saved, stamps: .zero, clockMilliseconds: trueTime + machine.offset, at: now)
        }
    }

    func stop(_ indices: some Sequence<Int>) {
        for machine in indices.map({ machines[$0] }) {
            if case .save(let saved)? = machine.keeper?.save(at: now) { machine.saved = saved }
            machine.keeper = nil
            machine.lastClock = trueTime + machine.offset
        }
    }

    /// Starts machines without a battery.
    func boot(_ indices: some Sequence<Int>, in1970: Set<Int> = [], late: Int64 = 0) {
        for index in indices {
            start([index], offset: (in1970.contains(index) ? 0 : machines[index].lastClock + late) - trueTime)
        }
    }

    func run(_ milliseconds: Int64 = 5_000, step: Int64 = 1_000) {
        for _ in 0..<milliseconds / step {
            now = now + .milliseconds(step)
            for index in machines.indices where machines[index].keeper != nil { advance(index) }
        }
    }

    private func advance(_ index: Int) {
        let machine = machines[index]
        var peers: [ReplicationPeer] = []
        for (place, other) in machines.enumerated() where place != index && !machine.isCutOff && !other.isCutOff {
            guard let told = other.keeper?.claim(trueTime + other.offset, at: now).head else { continue }
            let (node, clock) = (NodeID(UInt64(place)), UInt64(clamping: trueTime + other.offset - other.delay))
            machine.keeper?.note(clock, [told], of: node, at: now)
            peers.append(ReplicationPeer(nodeID: node, address: peerAddress))
        }
        let clock = trueTime + machine.offset
        for effect in machine.keeper?.advance(clock, peers: peers, replicaCount: machines.count - 1, at: now) ?? [] {
            if case .save(let saved) = effect { (machine.saved, machine.saveCount) = (saved, machine.saveCount + 1) }
            guard case .shift(let shift) = effect else { continue }
            machine.shifts.append(shift)
            machine.keeper?.expiriesShifted(isDone: true, at: now)
        }
    }

    private func reading(_ index: Int) -> WallReading? {
        machines[index].keeper?.hold.reading(trueTime + machines[index].offset, at: now)
    }

    /// How far the node's time is ahead of the true time.
    func error(_ index: Int) -> Int64? { reading(index).map { $0.milliseconds - trueTime } }

    /// The same for the time by which it destroys.
    func confirmedError(_ index: Int) -> Int64? { reading(index).map { $0.confirmedMilliseconds - trueTime } }

    /// The same for the time from which its expiries count.
    func expiryError(_ index: Int) -> Int64? {
        guard case .timestamp(let end)? = reading(index).map(TimeToLive.milliseconds(0).field)?.value.content else {
            return nil
        }
        return end - trueTime
    }

    var areRight: Bool { machines.indices.allSatisfy { error($0) == 0 && confirmedError($0) == 0 } }
}

@Suite("A node's time")
struct TimekeeperTests {
    @Test(
        "tills that boot with wrong clocks take the time of an office that has run on",
        arguments: [2, 3], [-1_800_000_000_000, -400 * day, -14 * hour, 2 * hour, 365 * day])
    func source(count: Int, offset: Int64) {
        let site = Site.founded(count)
        site.stop(1..<count)
        site.run(14 * hour, step: minute)
        site.start(1..<count, offset: offset)
        for _ in 0..<10 {
            site.run(1_000)
            #expect(site.error(0) == 0 && site.confirmedError(0) == 0)
        }
        #expect(site.areRight && site[0].keeper?.state == .right)
        #expect(site[1].keeper?.state == .wrong(byMilliseconds: offset))
    }

    @Test(
        "an office that was off too stays right beside a majority that has agreed on another time",
        arguments: [-1_800_000_000_000, -14 * hour, 2 * hour, 365 * day], [minute, 14 * hour])
    func majority(offset: Int64, officeDowntime: Int64) {
        let site = Site.founded(3)
        site.stop(1..<3)
        site.run(14 * hour - officeDowntime, step: minute)
        site.stop([0])
        site.run(officeDowntime, step: minute)
        site.start(1..<3, offset: offset)
        site.run()
        site.start([0])
        site.run(2 * day, step: 50_000)
        #expect(site.error(0) == 0 && site.confirmedError(0) == 0)
        #expect(offset < day || site.confirmedError(1) ?? .max <= 0)
    }

    @Test("a small correction of a right clock moves nothing later, and lets no wrong clock lead it")
    func corrected() {
        let site = Site.founded(2)
        for index in 0..<2 { site[index].offset = 3_000 }
        site.run()
        site.stop(0..<2)
        site.start([0])
        site.run()
        site.stop([0])
        site.run(14 * hour, step: hour)
        site.start([0])
        site.start([1], offset: 5 * day)
        site.run()
        #expect(site.error(0) == 3_000 && site[0].shifts.map(\.milliseconds) == [3_000])
    }

    @Test("a till without a battery confirms its time after a holiday, and moves its expiries once a day")
    func holiday() {
        let site = Site.founded(1)
        site.stop([0])
        site.run(21 * day, step: day)
        for _ in 0..<3 {
            site.start([0], offset: -site.trueTime)
            site.run()
            site[0].offset = 0
            site.run(10 * hour, step: minute)
            site.stop([0])
            site.run(14 * hour, step: hour)
        }
        site.start([0])
        #expect(site.areRight && site[0].shifts.count == 3)
    }

    @Test("a pause of a machine that has long been right moves no earlier expiry")
    func pause() {
        let site = Site.founded(1)
        site.stop([0])
        site.run(day, step: day)
        site.start([0])
        site.run(2 * hour, step: minute)
        let pausedAt = site.trueTime
        site[0].offset = 8 * hour
        site.run(2 * day, step: minute)
        #expect(site.confirmedError(0) == 8 * hour && site[0].shifts.map(\.since) == [pausedAt])
    }

    @Test("a till that was found wrong before follows the office, though nobody has run meanwhile")
    func knownTill() {
        let site = Site.founded(3)
        site.stop(1..<3)
        site.run(hour, step: minute)
        site.start(1..<3, offset: -hour)
        site.run()
        for index in 1..<3 { site[index].offset = 0 }
        site.run()
        site.stop(0..<3)
        site.run(14 * hour, step: hour)
        site.start(1..<3, offset: -14 * hour)
        site.run()
        site.start([0])
        site.run()
        #expect(site.areRight && site[1].shifts.map(\.milliseconds) == [hour, 14 * hour])
    }

    @Test("a clock that is set wrongly right after a boot in 1970 follows the node that has run all along")
    func stepAfterBoot() {
        let site = Site.founded(2)
        site.stop([1])
        site.run(hour, step: minute)
        site[1].isCutOff = true
        site.boot([1], in1970: [1])
        site.run()
        site[1].offset = 15 * hour
        site.run()
        site[1].isCutOff = false
        site.run(10 * minute)
        #expect(site.areRight)
    }

    @Test("a start does not go back, and its expiries move when the clock is set", arguments: [1, 2])
    func floor(count: Int) {
        let site = Site.founded(count)
        site.stop(0..<count)
        let stoppedAt = site.trueTime
        site.run(day, step: hour)
        site.start([0], offset: -site.trueTime)
        site.run()
        #expect(site.error(0) == -day && site[0].keeper?.hold.isConfirmed == false)
        site[0].offset = 0
        site.run()
        #expect(site.error(0) == 0 && site.confirmedError(0) == 0)
        #expect(site[0].shifts == [ExpiryShift(since: stoppedAt, before: stoppedAt + 6_000, milliseconds: day)])
    }

    @Test("a time that was known to be slow moves its expiries at the next start")
    func shiftAtStart() {
        let site = Site.founded(1)
        site.stop([0])
        site.run(day, step: hour)
        site.start([0], offset: -site.trueTime)
        site.run()
        site.stop([0])
        site.start([0], offset: 0)
        #expect(site.error(0) == 0 && site.confirmedError(0) == -day)
        site.run()
        #expect(site.areRight && site[0].shifts.map(\.milliseconds) == [day])
    }

    @Test("a till in 1970 that has followed a restarted office moves nothing when it boots with a right clock")
    func followerAtStart() {
        let site = Site.founded(2)
        site.stop(0..<2)
        site.start([0])
        site.boot([1], in1970: [1])
        site.run()
        let shiftCount = site[1].shifts.count
        site.stop([1])
        site.run(hour, step: minute)
        site.start([1], offset: 0)
        site.run()
        #expect(site.error(1) == 0 && site[1].shifts.count == shiftCount)
    }

    @Test(
        "tills that were switched off at different times count expiries from the latest, and then take the office's time",
        arguments: [[], [1], [2], [3], [1, 2], [1, 2, 3]] as [Set<Int>], [0, minute])
    func latestTime(in1970: Set<Int>, late: Int64) {
        let site = Site.founded(4)
        for (first, minutes) in [([1, 2], 60), ([3], 35), ([1, 3], 80), ([2], 45)] as [([Int], Int64)] {
            site.stop(first)
            site.run(minutes * minute, step: 10_000)
            site.stop((1..<4).filter { !first.contains($0) })
            site[0].isCutOff = true
            site.run(14 * hour, step: hour)
            site.boot(1..<4, in1970: in1970, late: late)
            site.run()
            let latest = (1..<4).compactMap(site.error).max() ?? 0
            let leads = (1..<4).map { (site.expiryError($0) ?? 0) - latest }
            // The lead of the last day stays while the office is away.
            #expect(leads.allSatisfy((0...2 * hour).contains), "\(leads)")
        }
        site[0].isCutOff = false
        site.run()
        #expect(site.areRight && (0..<4).allSatisfy { site.expiryError($0) == 0 })
    }

    /// Both machines have resumed, and the second has stopped an hour after the first. Now both are stopped again.
    private func tillsAnHourApart() -> Site {
        let site = Site.founded(2)
        site.stop(0..<2)
        site.run(hour, step: hour)
        site.start([1])
        site.stop([1])
        site.run(13 * hour, step: hour)
        site.boot(0..<2)
        site.run()
        site.stop(0..<2)
        return site
    }

    @Test("a lead outlasts a long stop of the node, during which its clock runs on")
    func leadAfterStop() {
        let site = tillsAnHourApart()
        site.run(hour, step: hour)
        site.start([0])
        site.run()
        #expect(site.expiryError(0) == -13 * hour)
    }

    @Test("a lead moves the earlier expiries once, outlasts its peer and a restart, and counts towards a later step")
    func lead() {
        let site = tillsAnHourApart()
        site.boot([0])
        site.run()
        #expect(site.error(0) == -14 * hour && site.expiryError(0) == -13 * hour)
        site[0].offset = 0
        site.run(2 * day, step: minute)
        #expect(site.expiryError(0) == 0)
        #expect(site[0].shifts.map { [$0.milliseconds, $0.newLead] } == [[0, hour], [14 * hour, 0]])
    }

    @Test("a lead ends when its peer is no longer ahead, also while another replica is away")
    func endOfLead() {
        let site = Site.founded(3)
        site.stop(0..<3)
        site.start([0])
        site.start([1], offset: 2 * hour)
        site.run()
        #expect(site.error(0) == 0 && site.expiryError(0) == 2 * hour)
        site.stop([1])
        site[1].saved = site[0].saved
        site[1].saved.lead = 0
        site.start([1], offset: 0)
        site.run()
        #expect(site.error(0) == 0 && site.expiryError(0) == 0)
    }

    @Test(
        "a till whose saved time is ahead leads no right clock that has just restarted",
        arguments: [10 * minute, 2 * hour, 5 * day, 365 * day], [false, true])
    func savedAhead(lead: Int64, isIn1970: Bool) {
        let site = Site.founded(3)
        site.stop(0..<3)
        site.start([1, 2], offset: lead)
        site.run()
        site.stop([1, 2])
        site.boot([1, 2], in1970: isIn1970 ? [1, 2] : [])
        site.start([0])
        site.run(minute)
        #expect(site.error(0) == 0 && site.confirmedError(0) == 0)
        #expect(site[0].shifts.allSatisfy { $0.milliseconds == 0 })
        #expect(site.expiryError(0) == (lead < 10 * day ? lead : 0))
    }

    @Test(
        "a till in 1970 takes the saved time of a stranger if that is plausible, and destroys nothing by it",
        arguments: [hour, 5 * day, 365 * day])
    func stranger(lead: Int64) {
        let site = Site(2)
        site[1].isCutOff = true
        site.start([0])
        site.start([1], offset: lead)
        site.run()
        site.stop(0..<2)
        site[1].isCutOff = false
        site.boot(0..<2, in1970: [0, 1])
        site.run(minute)
        #expect(site.error(0) == (lead < 10 * day ? lead : 0) && site.confirmedError(0) == 0)
    }

    @Test("a till in 1970 follows no clock that has leapt, and the one that has leapt destroys nothing by it")
    func leapAmongTills() {
        let site = Site.founded(2)
        site.stop([0])
        site.run(hour, step: minute)
        site.stop([1])
        site.start([0], offset: 365 * day)
        site.boot([1], in1970: [1])
        site.run(minute)
        #expect(site.error(1) == 0 && site.expiryError(1) == 0 && site.confirmedError(0) == -hour)
    }

    @Test("a till with a fast clock that has followed a restarted office moves nothing at its next start")
    func fastFollower() {
        let site = Site.founded(2)
        site.stop([1])
        site.start([1], offset: 5 * hour)
        site.run()
        for index in 0..<2 {
            site.stop([index])
            site.start([index])
            site.run()
        }
        #expect(site[1].shifts == [])
    }

    @Test("a clock that is corrected while it runs follows no saved time")
    func setClock() {
        let site = Site(2)
        site[1].isCutOff = true
        site.start([0])
        site.start([1], offset: 5 * day)
        site.run()
        site.stop(0..<2)
        site[1].isCutOff = false
        site.boot(0..<2, in1970: [1])
        site.run()
        site[0].offset = 3_000
        site.run()
        #expect(site.error(0) == 3_000)
    }

    @Test("after a crash, the stamps show how far the time had come")
    func stamps() {
        let site = Site.founded(1)
        let time = site[0].saved.confirmed + 9 * minute
        let keeper = Timekeeper(
            site[0].saved, stamps: HybridTime(milliseconds: time + 1_000), clockMilliseconds: 0, at: .zero)
        #expect(keeper.hold.reading(0, at: .zero).milliseconds == time)
    }

    @Test("an ordinary restart is confirmed at once, and moves nothing", arguments: [1_000, 14 * hour, 9 * day])
    func ordinary(downtime: Int64) {
        let site = Site.founded(1)
        site.stop([0])
        site.run(downtime, step: downtime)
        site.start([0])
        #expect(site.areRight)
        site.run()
        #expect(site[0].shifts == [])
    }

    @Test("a leap is confirmed after a day of running, which may take several starts")
    func probation() {
        let site = Site.founded(1)
        site.stop([0])
        site.run(30 * day, step: day)
        for _ in 0..<2 {
            site.start([0])
            site.run(10 * hour, step: minute)
            #expect(site.error(0) == 0 && site.confirmedError(0) ?? 0 <= -30 * day)
            site.stop([0])
            site.run(14 * hour, step: hour)
        }
        site.start([0])
        site.run(5 * hour, step: minute)
        #expect(site.areRight && site[0].shifts == [])
    }

    @Test("a member that is cut off never confirms a boot a year ahead")
    func cutOffLeap() {
        let site = Site.founded(2)
        site.stop([1])
        site[1].isCutOff = true
        site.start([1], offset: 365 * day)
        site.run(3 * day, step: minute)
        #expect(site.confirmedError(1) == 0 && site[1].keeper?.state == .unconfirmed(leapMilliseconds: 365 * day))
        site[1].isCutOff = false
        site.run()
        #expect(site.areRight)
    }

    @Test("one clock that steps is held, and all that step alike are followed", arguments: [hour, -hour])
    func steps(offset: Int64) {
        let site = Site.founded(3)
        site[0].offset = offset
        site.run()
        #expect(site.areRight && site[0].keeper?.state == .wrong(byMilliseconds: offset))
        for index in 1..<3 { site[index].offset = offset }
        site.run()
        #expect((0..<3).allSatisfy { site.error($0) == offset && site.confirmedError($0) == offset })
    }

    @Test("a single node destroys nothing by a step ahead that is taken back", arguments: [hour, 365 * day])
    func singleStep(offset: Int64) {
        let site = Site.founded(1)
        site[0].offset = offset
        site.run(20 * hour, step: minute)
        #expect(site.error(0) == offset && site.confirmedError(0) == 0)
        site[0].offset = 0
        site.run()
        #expect(site.areRight && site[0].shifts.allSatisfy { $0.milliseconds <= hour })
    }

    @Test("a new node follows two clocks that agree, unless it was there first", arguments: [true, false])
    func newcomer(isFirst: Bool) {
        let site = Site(3)
        site.start(isFirst ? [0] : [1, 2], offset: isFirst ? 2 * hour : 0)
        site.run()
        site.start(isFirst ? [1, 2] : [0], offset: isFirst ? 0 : 2 * hour)
        site.run()
        #expect(site.error(0) == (isFirst ? 2 * hour : 0) && site.error(1) == 0)
    }

    @Test("a full link is not taken for a wrong clock")
    func fullLink() {
        let site = Site.founded(2)
        site.stop([1])
        site[0].delay = 6_000
        site.start([1])
        site.run()
        site[0].delay = 90_000
        site.run(hour)
        #expect(site.areRight && site.machines.allSatisfy { $0.keeper?.state == .right })
    }

    @Test("an idle node saves its time six times an hour")
    func idle() {
        let site = Site.founded(3)
        let before = site[0].saveCount
        site.run(hour)
        #expect(site[0].saveCount - before == 6)
    }

    @Test("no reading traps, and the clocks of others are bounded")
    func extremes() {
        var keeper = Timekeeper(SavedTime(), stamps: HybridTime(rawValue: .max), clockMilliseconds: .min, at: .zero)
        let odd = ReplicationMessage.StreamHead(stream: StreamID(origin: NodeID(.max), start: .max), head: 0)
        let peers = (0..<5_000).map { ReplicationPeer(nodeID: NodeID($0), address: peerAddress) }
        for (peer, clock) in zip(peers, sequence(first: UInt64.max) { $0 / 2 }) {
            keeper.note(clock, [odd], of: peer.nodeID, at: .zero)
        }
        for clock in [Int64.max, 0, .min] { _ = keeper.advance(clock, peers: peers, replicaCount: 1, at: .zero) }
        #expect(keeper.occupancy == Occupancy("clocks of others", PeerClocks.limit, limit: PeerClocks.limit))
    }
}
