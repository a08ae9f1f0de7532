@testable import ACSREST
import Testing

@Suite("The header Sync-Missing")
struct MissingReplicasTests {
    @Test("No name breaks the list or the header")
    func escapes() {
        let text = MissingReplicas.text(of: ["north", "till 2", " a,b ", "\"5%\"", "é\r\n"])
        #expect(text == "north, till 2, %20a%2Cb%20, %225%25%22, %C3%A9%0D%0A")
    }

    @Test("A long list ends with the number of the rest")
    func bound() {
        let name = String(repeating: "n", count: 126)
        let eight = Array(repeating: name, count: 8)
        #expect(MissingReplicas.text(of: eight) == eight.joined(separator: ", "))
        #expect(MissingReplicas.text(of: eight + ["a", "b"]) == eight.joined(separator: ", ") + ", and 2 more")
    }
}
