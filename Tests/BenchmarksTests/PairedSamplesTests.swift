import Testing

@testable import ACSLab

@Suite("Paired samples")
struct PairedSamplesTests {
    @Test("Each round measures both programs, and the first one alternates")
    func turns() throws {
        var programs: [Int] = []
        _ = try PairedSamples(rounds: 3, isTime: false) { program, _ in
            programs.append(program)
            return 1
        }
        #expect(programs == [0, 1, 1, 0, 0, 1])
    }

    @Test("A ratio above 1 means that program 0 is faster, for rates and for times", arguments: [false, true])
    func direction(isTime: Bool) throws {
        let samples = try PairedSamples(rounds: 5, isTime: isTime) { program, round in
            // The machine slows down from round to round, which changes no ratio.
            let speed = (program == 0 ? 2 : 1) / Double(round + 1)
            return isTime ? 1 / speed : speed
        }
        #expect(samples.figures[0] == 2)
    }

    @Test("The figures are the median and the quartiles of the ratios, and the median of each program")
    func figures() throws {
        let samples = try PairedSamples(rounds: 8, isTime: false) { program, round in
            program == 0 ? Double(round + 1) : 1
        }
        let expected: [Double?] = [4.5, 2, 6, 4, 1]
        #expect(samples.figures == expected)
    }
}
