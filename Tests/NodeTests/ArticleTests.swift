import Foundation
import Testing

@Suite("The first article of the documentation", .timeLimit(.minutes(5)))
struct ArticleTests {
    @Test("Its code gives the result that it names")
    func result() async throws {
        let nodes = try TestNodes()
        defer { extendLifetime(nodes) }
        #expect(try await runShop(in: nodes.folder) == [Product(id: "tea", name: "Tea", price: 350)])
    }

    @Test("Each of its blocks of code is compiled")
    func blocks() throws {
        func text(_ path: String) throws -> String {
            try String(contentsOf: URL(fileURLWithPath: #filePath + "/../" + path).standardized, encoding: .utf8)
        }
        let compiled = try text("GettingStarted.swift")
        let blocks = try text("../../Sources/Node/Node.docc/GettingStarted.md").components(separatedBy: "```swift\n")
        #expect(blocks.count > 3)
        for block in blocks.dropFirst() { #expect(compiled.contains(block.components(separatedBy: "```")[0])) }
    }
}
