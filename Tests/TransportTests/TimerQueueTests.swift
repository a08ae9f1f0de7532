import Testing
import Transport

@Suite("Timers by instant")
struct TimerQueueTests {
    @Test("The earliest instant is right after any adding, taking and compacting")
    func earliest() {
        var (queue, instants) = (TimerQueue<UInt64>(), [UInt64]())
        var generator = SeededGenerator(seed: 1)
        for _ in 0..<2_000 {
            let instant = UInt64.random(in: 0..<50, using: &generator)
            switch Int.random(in: 0..<10, using: &generator) {
            case 0..<5:
                queue.add(instant, at: EngineInstant(nanoseconds: instant))
                instants = (instants + [instant]).sorted()
            case 5..<9:
                let isDue = instants.first.map { $0 <= instant } ?? false
                #expect(
                    queue.takeDue(at: EngineInstant(nanoseconds: instant)) == (isDue ? instants.removeFirst() : nil))
            default:
                queue.compact { $0 > instant }
                instants.removeAll { $0 <= instant }
            }
            #expect(queue.earliest == instants.first.map { EngineInstant(nanoseconds: $0) })
        }
    }
}
