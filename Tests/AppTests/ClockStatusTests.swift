import ACSCluster
import ACSMembership
import Testing

@testable import ACSREST

@Suite("The clock in the status")
struct ClockStatusTests {
    private func wait(_ offset: Duration, _ status: MemberStatus = .alive) -> String? {
        var member = NodeStatus.Member(name: "till", address: "till:1", status: status, http: nil)
        member.clockOffset = offset
        return ClockStatus.wait(for: member)
    }

    @Test("A member's clock is named if it is ahead, or further behind than a full link explains")
    func members() {
        #expect(wait(.seconds(3)) == "for the clock of till, which is 3 seconds ahead of this node's time")
        #expect(wait(.seconds(-50_400)) == "for the clock of till, which is 14 hours behind this node's time")
        #expect(wait(.seconds(2)) == nil && wait(.seconds(-30)) == nil && wait(.seconds(3_600), .failed) == nil)
    }

    @Test("A round trip that the profile lan takes for a failure brings the advice of wan")
    func longLink() {
        let advice = StatusReporter.advice(on: ["till": .milliseconds(600), "shop": .milliseconds(550)])
        #expect(advice == ["for the answers of till, which take 600 ms: set cluster.profile: wan on all nodes"])
        #expect(StatusReporter.advice(on: [:]) == [])
    }

    @Test("A wrong clock and an unconfirmed time are separate troubles")
    func troubles() {
        func causes(_ state: ClockState, isConfirmed: Bool) -> [Trouble.Cause] {
            let status = ClockStatus(state: state, isConfirmed: isConfirmed, milliseconds: 0, confirmedMilliseconds: 0)
            return status.troubles.map(\.cause)
        }
        #expect(causes(.right, isConfirmed: true).isEmpty)
        #expect(causes(.wrong(byMilliseconds: -5_000), isConfirmed: true) == [.clock])
        #expect(causes(.wrong(byMilliseconds: -5_000), isConfirmed: false) == [.clock, .unconfirmedTime])
        #expect(causes(.unconfirmed(leapMilliseconds: 5_000), isConfirmed: false) == [.unconfirmedTime])
    }
}
