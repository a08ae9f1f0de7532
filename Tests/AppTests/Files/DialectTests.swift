import Testing
import Transport

@testable import ACSAPIValues
@testable import ACSImport
@testable import AutoClusterSync

@Suite("Tables in random dialects")
struct DialectTests {
    private struct Table {
        var text: String = ""
        var separator: String = ""
        /// Without the ids, which are r0, r1 and so on. A number is as its double prints.
        var rows: [[JSONValue]] = []
        var hasDecimalCommas: Bool = false
    }

    private static let headings: [String] = [
        "name", "Name", "Price, EUR", "a;b", "x|y", "Change", "Change %", "Имя", "no", "created", "say \"hi\"",
    ]
    private static let pieces: [String] = ["a", "Tea", "7", " ", "\t", ",", ";", "|", "\"", "\n", "#", "{", "é", "語"]

    private static func table(_ random: inout SeededGenerator) -> Table {
        func pick<Value>(_ values: [Value]) -> Value { values[Int.random(in: values.indices, using: &random)] }
        var table: Table = Table()
        table.hasDecimalCommas = pick([false, false, true])
        let (separator, end, quotesAll): (String, String, Bool) = (
            pick([",", ";", "\t", "|"]), pick(["\n", "\r\n", "\r"]), pick([false, false, true])
        )
        let kinds: [Int] = (0..<pick([1, 2, 3, 7])).map { _ in pick([0, 1, 2]) }
        var lines: [[String]] = [["id"] + kinds.map { _ in pick(headings) }]
        for index in 0..<pick([1, 2, 5, 30]) {
            let cells: [(text: String, value: JSONValue)] = kinds.map { kind in
                let number: Int = pick([0, 7, -12, 800, 1_250, 31_415])
                if kind == 0 {
                    let text: String = "w" + (0..<pick([0, 1, 6])).map { _ in pick(pieces) }.joined()
                    return pick([0, 1, 2, 3]) == 0 ? ("", .null) : (text, .string(text))
                }
                if index > 0, pick([0, 1, 2, 3]) == 0 { return (pick(["", "NA", "NULL", #"\N"#]), .null) }
                guard kind == 2 else { return ("\(number)", .integer(number)) }
                let plain: String = "\(number).\(pick(["5", "25", "125", "0625"]))"
                return (table.hasDecimalCommas ? plain.replacing(".", with: ",") : plain, .number(plain))
            }
            lines.append(["r\(index)"] + cells.map(\.text))
            table.rows.append(cells.map(\.value))
        }
        let rows: [String] = lines.map { cells in
            cells.map { cell in
                let isPlain: Bool =
                    !quotesAll && !cell.hasSuffix(" ") && !cell.contains { "\"\t\n\(separator)".contains($0) }
                return isPlain ? cell : "\"\(cell.replacing("\"", with: "\"\""))\""
            }.joined(separator: separator)
        }
        let top: [String] = pick([[], [], ["# made by shop, today"], ["Stock report", ""], ["sep=\(separator)"]])
        table.text = pick(["", "\u{feff}"]) + (top + rows).joined(separator: end) + pick(["", end, end + end])
        table.separator = separator
        return table
    }

    @Test("declare and import give the same cells, or name the option that settles a doubt", arguments: 1...4)
    func cells(seed: Int) throws {
        var random: SeededGenerator = SeededGenerator(seed: UInt64(seed))
        var doubtCount: Int = 0
        for round in 0..<100 {
            let table: Table = Self.table(&random)
            let place: Comment = "round \(round): \(table.text.debugDescription)"
            let mark: String = table.hasDecimalCommas ? "--decimal-mark comma" : ""
            let fault: String = TestFile.fault(table.text, mark)
            var file: TestFile? = try? TestFile(table.text, mark)
            if file?.notes.declare.contains("--separator") != false {
                #expect(fault.isEmpty || fault.contains("--decimal-mark point"), "\(fault) in \(place)")
                let settled: String = "--separator \(table.separator) " + (mark.isEmpty ? "--decimal-mark point" : mark)
                (file, doubtCount) = (try TestFile(table.text, settled), doubtCount + 1)
            }
            let found: [[JSONValue]]? = file?.objects.map { $0.members.map(\.value) }
            let expected: [[JSONValue]] = table.rows.enumerated().map { $1 + [.string("r\($0)")] }
            #expect(found == expected, place)
        }
        #expect(doubtCount < 20)
    }
}
