@testable import ACSSimulation
import Testing

@Suite("Every mechanism is missed when it is off")
struct MechanismTests {
    @Test("Each mechanism has a scene of the mutation check, a script or a study")
    func complete() {
        let tried = MutationCheck.scenes.map(\.mechanism) + Script.all.map(\.mechanism) + Study.all.map(\.mechanism)
        #expect(Mechanism.allCases.filter { !tried.contains($0) } == [])
    }

    @Test("A script keeps its promise with the mechanism, and breaks it without", arguments: Script.all)
    func script(_ script: Script) {
        let isMissed = (1...5 as ClosedRange<UInt64>).contains { seed in
            let world = script.world(isOff: false, seed: seed)
            let isKept = script.play(world)
            #expect(isKept && world.violations == [], "seed \(seed): \(world.violations)")
            return !script.play(script.world(isOff: true, seed: seed))
        }
        #expect(isMissed)
    }

    @Test("A mechanism saves more than a tenth of the cost that its study measures", arguments: Study.all)
    func study(_ study: Study) {
        let (on, off) = (study.result(isOff: false), study.result(isOff: true))
        print("\(study): \(on) with it, \(off) without")
        #expect(on < off * 0.9)
    }
}
