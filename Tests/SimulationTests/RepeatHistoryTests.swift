@testable import ACSReplicatedData
@testable import ACSSimulation
import Testing
import Transport

@Suite("Random histories with repeats")
struct RepeatHistoryTests {
    @Test("A history with repeats ends as the same history without them")
    func equalEnds() {
        var repeatCount = 0
        var surplus: [UInt64] = []
        for seed in 1...3_000 as ClosedRange<UInt64> {
            var history = RepeatHistory(seed: seed, .exact)
            #expect(history.play() == nil, "seed \(seed): \(history.log)")
            repeatCount += history.repeatCount
            if history.hasSurplusConflict { surplus.append(seed) }
        }
        #expect(repeatCount > 2_000)
        // Where the marks leave a doubt, a node keeps the conflict. That is so in about one history in 300.
        #expect(surplus.count <= 20, "\(surplus)")
    }

    @Test("A repeat takes no write of its own node with it")
    func displacingRepeats() {
        var repeatCount = 0
        for seed in 1...2_000 as ClosedRange<UInt64> {
            var history = RepeatHistory(seed: seed, .displacing)
            #expect(history.play() == nil, "seed \(seed): \(history.log)")
            repeatCount += history.repeatCount
        }
        #expect(repeatCount > 1_500)
    }

    @Test("Corrections come to an end, whatever the nodes had and however the rows arrive")
    func freeHistories() {
        for seed in 1...1_000 as ClosedRange<UInt64> {
            var history = RepeatHistory(seed: seed, .free)
            #expect(history.play() == nil, "seed \(seed): \(history.log)")
        }
    }
}
