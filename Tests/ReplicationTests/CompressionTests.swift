@testable import ACSReplicatedData
@testable import ACSReplication
import ACSTestSupport
import Testing
import Transport

@Suite("Compressed rows")
struct CompressionTests {
    private let page = ReconciliationMessage.rows(
        (0..<500).map { row(ByteString("key-\($0)"), text: "text \($0)") }.encoded)

    @Test("a page shrinks and is read back")
    func roundTrip() throws {
        let bytes = ReconciliationMessage.compressed(page.encoded())
        #expect(bytes.count * 4 < page.encoded().count)
        #expect(try ReconciliationMessage.decode(bytes) == page)
    }

    @Test("what does not shrink, is small, or has neither rows nor sums stays as it is")
    func unchanged() {
        var generator = SeededGenerator(seed: 1)
        let noise =
            ReconciliationMessage.rows([]).encoded()
            + (0..<9_000).map { _ in UInt8.random(in: 0...255, using: &generator) }
        let wants = ReconciliationMessage.wants([BucketWant(bucket: 0, keyHashes: Array(repeating: 0, count: 256))])
        for message in [noise, wants.encoded(), ReconciliationMessage.rows([row("a")].encoded).encoded(), []] {
            #expect(ReconciliationMessage.compressed(message) == message)
        }
    }

    @Test("the sums of a small database shrink to a twentieth")
    func sums() throws {
        var generator = SeededGenerator(seed: 1)
        let sums = ReconciliationMessage.sums(
            (0..<31).map { top in
                .init(top: top, sums: (0..<256).map { $0 % 64 == Int(top) ? generator.next() : 0 })
            })
        let bytes = ReconciliationMessage.compressed(sums.encoded())
        #expect(bytes.count * 20 < sums.encoded().count)
        #expect(try ReconciliationMessage.decode(bytes) == sums)
    }

    @Test("a message that is cut, too long, or wrong about its size is refused")
    func malformed() {
        let bytes = ReconciliationMessage.compressed(page.encoded())
        let size = UInt32(page.encoded().count - 2)
        let resized = [0, size - 1, size + 1, .max].map { size in
            var changed = Array(bytes.prefix(2))
            changed.append(bigEndian: size)
            return changed + bytes.dropFirst(6)
        }
        for message in resized + [Array(bytes.dropLast()), Array(bytes.prefix(6)), bytes + [0]] {
            #expect(throws: ReconciliationMessage.Failure.malformed) { try ReconciliationMessage.decode(message) }
        }
    }
}
