import Testing

@testable import ACSREST

@Suite("A user's share of a node's time")
struct UserLoadsTests {
    @Test("A user in a loop gets a fifth of the time beside others, and all of it alone", arguments: [true, false])
    func share(hasCompany: Bool) {
        var (loads, now, count) = (UserLoads(), Duration.zero, 0)
        while now < .seconds(100) {
            if hasCompany { loads.note("ben", at: now) }
            loads.note("ann", at: now)
            if loads.begin("ann", at: now) { now += loads.pause(of: "ann", at: now) }
            now += .milliseconds(10)
            loads.charge("ann", .milliseconds(9), at: now)
            loads.end("ann")
            count += 1
        }
        #expect((hasCompany ? 2_000...2_030 : 9_800...10_000).contains(count))
        #expect(loads.pause(of: "ben", at: now) == .zero)
    }

    @Test("The seventh parallel request queues, and a stream beyond the limit waits for the end of another")
    func counts() {
        var loads = UserLoads()
        loads.note("ann", at: .zero)
        let queued = (1...8).filter { _ in loads.begin("ann", at: .zero) }
        let opened = (1...60).count { _ in loads.beginStream("ann") }
        loads.endStream("ann")
        let later = ["ann", "ann", "ben"].map { loads.beginStream($0) }
        #expect(queued == [7, 8] && opened == 50 && later == [true, false, true])
    }

    @Test("Users without a load are forgotten")
    func bound() {
        var loads = UserLoads()
        for number in 0..<3 * UserLoads.sweepCount {
            _ = loads.begin("\(number)", at: .milliseconds(number))
            loads.charge("\(number)", .zero, at: .milliseconds(number))
            loads.end("\(number)")
        }
        #expect(loads.loads.count <= UserLoads.sweepCount)
    }
}
