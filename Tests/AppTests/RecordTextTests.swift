import ACSReplicatedData
import Foundation
import Testing

@testable import ACSREST
@testable import AutoClusterSyncNode

@Suite("The texts of ids, tokens and values")
struct RecordTextTests {
    @Test("New ids are UUIDs of version 7 that ascend, also when the clock goes back")
    func ids() {
        var generator: RecordIDGenerator = .init()
        let ids: [String] = (0..<100).map { (step: Int64) in
            generator.next(atMilliseconds: 0x0123_4567_89ab - step).uuidText
        }
        #expect(ids == ids.sorted())
        #expect(Set(ids.map { $0.suffix(12) }).count == 100)
        for id in ids {
            #expect(UUID(uuidString: id)?.uuidString.lowercased() == id)
            #expect(id.hasPrefix("01234567-89ab-70"))
            #expect("89ab".utf8.contains(Array(id.utf8)[19]))
        }
    }

    @Test("New ids leave a time that was over a minute ahead")
    func idsAfterLeap() {
        var generator: RecordIDGenerator = RecordIDGenerator()
        let ahead: UInt128 = generator.next(atMilliseconds: 160_000)
        let following: UInt128 = generator.next(atMilliseconds: 100_000)
        let corrected: UInt128 = generator.next(atMilliseconds: 99_999)
        #expect(following > ahead && corrected >> 80 == 99_999)
    }

    @Test("A byte that is not plain ASCII is found at any place")
    func plainASCII() {
        for count in [1, 7, 8, 9, 16, 17] {
            for place in 0..<count {
                for byte in UInt8.min...UInt8.max {
                    var bytes: [UInt8] = Array(repeating: 0x20, count: count)
                    bytes[place] = byte
                    let isPlain: Bool = bytes.withUnsafeBufferPointer { $0.isPlainASCII }
                    let expected: Bool = byte >= 0x20 && byte < 0x80 && byte != 0x22 && byte != 0x5c
                    #expect(isPlain == expected)
                }
            }
        }
    }
}
