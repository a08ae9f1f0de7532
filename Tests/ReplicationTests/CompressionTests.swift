@testable import ACSReplication
import ACSTestSupport
import Testing
import Transport

@Suite("Compressed rows")
struct CompressionTests {
    private let page = WalkMessage.rows((0..<500).map { row(ByteString("key-\($0)"), text: "text \($0)") }.encoded)

    @Test("a page shrinks and is read back, but not by a node of version 3")
    func roundTrip() throws {
        let bytes = WalkMessage.compressed(page.encoded())
        #expect(bytes.count * 4 < page.encoded().count)
        #expect(try WalkMessage.decode(bytes) == page)
        #expect(throws: WalkMessage.Failure.unknownVersion(4)) { try WalkMessage.decode(bytes, speaking: 1...3) }
    }

    @Test("what does not shrink, is small, or has no rows stays as it is")
    func unchanged() {
        var generator = SeededGenerator(seed: 1)
        let noise =
            WalkMessage.rows([]).encoded() + (0..<9_000).map { _ in UInt8.random(in: 0...255, using: &generator) }
        let sums = WalkMessage.sums([.init(top: 0, sums: Array(repeating: 0, count: 256))]).encoded()
        for message in [noise, sums, WalkMessage.rows([row("a")].encoded).encoded(), []] {
            #expect(WalkMessage.compressed(message) == message)
        }
    }

    @Test("a message that is cut, too long, or wrong about its size is refused")
    func malformed() {
        let bytes = WalkMessage.compressed(page.encoded())
        let size = UInt32(page.encoded().count - 2)
        let resized = [0, size - 1, size + 1, .max].map { size in
            var changed = Array(bytes.prefix(2))
            changed.append(bigEndian: size)
            return changed + bytes.dropFirst(6)
        }
        for message in resized + [Array(bytes.dropLast()), Array(bytes.prefix(6)), bytes + [0]] {
            #expect(throws: WalkMessage.Failure.malformed) { try WalkMessage.decode(message) }
        }
    }
}
