import ACSOperations
import Testing

struct VersionTagTests {
    @Test("The tag of a version has the digits of the standard library, at every length")
    func digits() {
        for shift in 0...64 {
            let version: UInt64 = 0xFEDC_BA98_7654_3210 >> shift
            #expect(EntityTag(version: version).description == "\"\(String(version, radix: 16))\"")
        }
    }
}
