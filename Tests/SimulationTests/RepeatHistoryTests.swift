@testable import ACSReplicatedData
@testable import ACSSimulation
import Testing
import Transport

@Suite("Random histories with repeats")
struct RepeatHistoryTests {
    @Test("A history with repeats ends as the same history without them")
    func equalEnds() {
        var repeatCount = 0
        for seed in 1...2_000 as ClosedRange<UInt64> {
            var history = RepeatHistory(seed: seed, isFree: false)
            #expect(history.play() == nil, "seed \(seed): \(history.log)")
            repeatCount += history.repeatCount
        }
        #expect(repeatCount > 1_000)
    }

    @Test("Corrections come to an end, whatever the nodes had and however the rows arrive")
    func freeHistories() {
        for seed in 1...1_000 as ClosedRange<UInt64> {
            var history = RepeatHistory(seed: seed, isFree: true)
            #expect(history.play() == nil, "seed \(seed): \(history.log)")
        }
    }
}
