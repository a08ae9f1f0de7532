import Foundation
import Testing

/// The figures of so short a run do not matter.
@Suite("bench shop")
final class BenchShopTests: SingleNode {
    @Test("Two nodes go through all phases, and understand every request")
    func phases() throws {
        let output = try directory.command(
            "bench shop --orders 1000 --nodes 2 --seconds 0.2 --only size,changes --directory .")
        let rows = [
            "search for a rare word: ms", "resident memory: MB", "view with a join: ms", "owner's page: p99 ms",
            "First sync", "Steady", "New field", "New index", "Backup", "SQL update, after its commit",
        ]
        expectRows(rows, in: output)
    }

    @Test("The pages and the flood run without the other parts")
    func pagesAndFlood() throws {
        let output = try directory.command("bench shop --orders 1000 --seconds 0.2 --only pages,flood --directory .")
        expectRows(
            ["team's page: ms", "one expanded field: ms", "mixed load: p99 ms", "new stream: p99 ms"], in: output)
        #expect(!output.contains("Steady"), "\(output)")
    }

    private func expectRows(_ rows: [String], in output: String) {
        for row in rows { #expect(output.contains("| \(row) "), "\(output)") }
        let words = output.split(whereSeparator: \.isWhitespace).joined(separator: " ")
            .replacing("Errors of these: status 429", with: "The flood has met its limit")
        for fault in ["status 4", "not opened", "has failed", "is refused", "cannot be read"] {
            #expect(!words.contains(fault), "\(output)")
        }
    }

    @Test(
        "Sizes out of range and unknown parts are refused",
        arguments: ["--orders 999", "--nodes 0", "--seconds 0", "--rate 0", "--only all"])
    func refusals(option: String) throws {
        let flag = option.prefix { $0 != " " }
        #expect(try directory.command("bench shop \(option)", status: 2).contains("Error: \(flag)"))
    }
}
