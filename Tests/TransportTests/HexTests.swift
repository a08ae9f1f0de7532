import Testing
import Transport

@Suite("Hexadecimal digits")
struct HexTests {
    @Test("A number has two digits for each byte of its type")
    func numbers() {
        #expect(UInt8(10).hexText == "0a" && UInt32(0).hexText == "00000000")
        #expect(UInt64.max.hexText == "ffffffffffffffff")
    }

    @Test("A text comes back from its digits, and other digits give none")
    func texts() {
        #expect("\tä".hexText == "09c3a4" && String(hexText: "09c3a4") == "\tä" && String(hexText: "") == "")
        for digits in ["6", "+9", "6g", "c3"] { #expect(String(hexText: digits) == nil) }
    }
}
