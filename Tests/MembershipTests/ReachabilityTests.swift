import Testing
import Transport

@testable import ACSMembership

@Suite("Whether other nodes reach this one")
struct ReachabilityTests {
    /// Gives the seconds at which a node with a patience of 20 s finds that nobody reaches it.
    private func findings(_ reachability: inout Reachability, answersAt seconds: [Int]) -> [Int] {
        seconds.filter { reachability.answered(isListed: false, patience: .seconds(20), at: .zero + .seconds($0)) }
    }

    @Test("Answers without a ping show once that the node only dials out, until a ping comes")
    func answersWithoutPing() {
        var reachability = Reachability()
        #expect(findings(&reachability, answersAt: [100, 110, 120, 130]) == [120])
        #expect(reachability.onlyDialsOut(at: .zero + .seconds(131)))
        let wasLost = reachability.reached()
        #expect(wasLost && !reachability.onlyDialsOut(at: .zero + .seconds(131)))
    }

    @Test("The time in which nobody answered does not count")
    func lineWasDown() {
        var reachability = Reachability()
        #expect(findings(&reachability, answersAt: [100, 400, 410, 420]) == [420])
    }

    @Test("A node that nobody answers any more is cut off, and does not say that it only dials out")
    func cutOff() {
        var reachability = Reachability()
        #expect(findings(&reachability, answersAt: [100, 120]) == [120])
        #expect(!reachability.onlyDialsOut(at: .zero + .seconds(400)))
    }
}
