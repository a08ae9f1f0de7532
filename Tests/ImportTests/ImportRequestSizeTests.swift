import Testing

@testable import ACSREST
@testable import ACSImport

@Suite("The size of an import's requests")
struct ImportRequestSizeTests {
    @Test(
        "the time of an answer decides the next size",
        arguments: [(100, 8.0), (500, 2.0), (5_000, 1.0), (11_000, 0.5)])
    func time(milliseconds: Int, factor: Double) {
        var size = ImportRequestSize()
        let first = size.bytes
        size.noteAnswer(toBytes: first, after: .milliseconds(milliseconds), advice: 8 << 20)
        #expect(Double(size.bytes) == Double(first) * factor)
    }

    @Test("the size follows the node's advice in both directions, up to 8 MiB")
    func advice() {
        var size = ImportRequestSize()
        for (advice, limit) in [(Int64.max, 8 << 20), (1 << 20, 1 << 20), (8 << 20, 8 << 20)] {
            for _ in 0..<5 { size.noteAnswer(toBytes: size.bytes, after: .zero, advice: advice) }
            #expect((limit * 9 / 10..<limit).contains(size.bytes))
        }
    }

    @Test("large requests shrink before their commits count as a hanging disk")
    func slowCommits() {
        var size = ImportRequestSize()
        size.noteAnswer(toBytes: 1 << 20, after: .zero, advice: 8 << 20)
        let large = size.bytes
        size.noteAnswer(toBytes: large, after: .milliseconds(2_500), advice: 8 << 20)
        #expect(size.bytes == large / 2)
    }

    @Test("requests do not grow without advice, or after a refusal")
    func noGrowth() {
        var size = ImportRequestSize()
        let first = size.bytes
        size.noteAnswer(toBytes: first, after: .zero, advice: nil)
        #expect(size.bytes == first)
        size.noteRefusal(ofBytes: first)
        size.noteAnswer(toBytes: size.bytes, after: .zero, advice: 8 << 20)
        #expect(size.bytes == first / 2)
    }

    @Test("the first request has at most 1,000 rows, none too many values, and one row always fits")
    func rows() {
        var size = ImportRequestSize()
        #expect(
            size.allows(rowCount: 1_000, bytes: 1, valueCount: 1)
                && !size.allows(rowCount: 1_001, bytes: 1, valueCount: 1))
        size.noteAnswer(toBytes: 8 << 20, after: .zero, advice: 8 << 20)
        #expect(size.allows(rowCount: 50_000, bytes: size.bytes, valueCount: 250_000))
        #expect(!size.allows(rowCount: 2, bytes: 1, valueCount: (8 << 20) / 32))
        #expect(size.allows(rowCount: 1, bytes: .max, valueCount: .max))
    }
}
