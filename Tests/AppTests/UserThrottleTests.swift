import ACSRuntime
import Testing

@testable import ACSREST

@Suite("A user's share of a node's time")
struct UserThrottleTests {
    private let ann: UserID = 1
    private let ben: UserID = 2

    @Test("A user in a loop gets a fifth of the time beside others, and all of it alone", arguments: [true, false])
    func share(hasCompany: Bool) {
        var (state, now, count) = (UserThrottle.State(), Duration.zero, 0)
        while now < .seconds(100) {
            if hasCompany { state.contention.note(ben, at: now) }
            state.contention.note(ann, at: now)
            if state.begin(ann, at: now) != nil { now += state.pause(of: ann, at: now) }
            now += .milliseconds(10)
            state.charge(ann, .milliseconds(9), at: now)
            state.end(ann)
            count += 1
        }
        #expect((hasCompany ? 2_000...2_030 : 10_000...10_000).contains(count))
        #expect(state.pause(of: ben, at: now) == .zero)
    }

    @Test("Beside another user the seventh parallel request queues, and the queue ends with the last request")
    func queue() {
        var state = UserThrottle.State()
        for user in [ben, ann] { state.contention.note(user, at: .zero) }
        let queued = (1...8).filter { _ in state.begin(ann, at: .seconds(4)) != nil }
        let isAlone = state.begin(ann, at: .seconds(5)) == nil
        for _ in 1...9 { state.end(ann) }
        #expect(queued == [7, 8] && isAlone && state.queues.isEmpty)
    }
}
