@testable import ACSMembership
import Testing
import Transport

@Suite("Nodes that can only dial out")
struct DialOutWatchTests {
    /// Each letter is a second: `x` a dial that fails after 3 s, `l` a sign of life, `o` a dial that opens.
    @Test(
        "Three failures count if each began after a sign of life",
        arguments: [
            ("xl..xl..x", true), ("xl..xl..", false), ("x..x..x..xl", false), ("xlxlxlx", false),
            ("xl..xl..xo", false), ("xl..xl.oxl..x", false),
            ("xl..xl..x" + String(repeating: ".", count: 60), false),
            ("xl..xl..x" + String(repeating: "l.........", count: 30), true),
            ("xl..xl" + String(repeating: ".", count: 120) + "lxl..x", false),
        ])
    func rounds(history: String, isNamed: Bool) {
        var (watch, now) = (DialOutWatch(), EngineInstant.zero)
        for letter in history {
            now = now + .seconds(1)
            if letter == "x" { watch.failed("shop", lasted: .seconds(3), at: now) }
            if letter == "l" { watch.lived("shop", at: now) }
            if letter == "o" { watch.forget("shop") }
            watch.sweep(at: now)
        }
        #expect(watch.names(at: now) == (isNamed ? ["shop"] : []))
    }

    @Test("Invented names fill only so many places")
    func limit() {
        var watch = DialOutWatch()
        for number in 0...DialOutWatch.limit { watch.failed("\(number)", lasted: .zero, at: .zero) }
        #expect(watch.count == DialOutWatch.limit)
    }
}
