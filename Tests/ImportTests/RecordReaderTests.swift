import ACSOperations
import ACSRuntime
import Foundation
import Testing
import Transport

@testable import ACSAPIValues
@testable import ACSImport

@Suite("Record reader")
struct RecordReaderTests {
    private static let hint = "If it holds the records in an array, pick that with jq '.NAME'"

    private func read(_ bytes: [UInt8], names: FieldNames = FieldNames(), pieceBytes: Int = 4096) throws -> [Record] {
        var reader = try RecordReader(names: names, source: source(bytes, pieceBytes: pieceBytes))
        var records: [Record] = []
        while let record = try reader.next() { records.append(record) }
        return records
    }

    @Test("Random tables come back from every format, line end and size of pieces", arguments: 1...4)
    func roundTrip(seed: Int) throws {
        var random = SeededGenerator(seed: UInt64(seed))
        func pick<Value>(_ values: [Value]) -> Value { values[Int.random(in: values.indices, using: &random)] }
        let pieces = ["a", "7", " ", "\t", ",", ";", "|", "\"", "\\", "\n", "{", "]", "#", "é", "語", "😀"]
        for round in 0..<100 {
            let names = (0...pick([1, 2, 5])).map { "name\($0)" }
            // The first cell keeps a row from being empty.
            let rows = (0..<pick([0, 1, 3, 12])).map { index in
                ["r\(index)"]
                    + names.dropFirst().map { _ in (0..<pick([0, 1, 2, 9])).map { _ in pick(pieces) }.joined() }
            }
            let separator = pick([",", ";", "\t", "|"])
            let table = ([names] + rows).map { row in
                row.map { cell in
                    let isPlain = !cell.contains { "\" \t\n\(separator)".contains($0) }
                    return isPlain && pick([true, false]) ? cell : "\"\(cell.replacing("\"", with: "\"\""))\""
                }.joined(separator: separator)
            }
            let objects = try rows.map { row in
                let object = Dictionary(uniqueKeysWithValues: zip(names, row).filter { !$1.isEmpty })
                let options: JSONSerialization.WritingOptions = pick([[.sortedKeys], [.sortedKeys, .prettyPrinted]])
                return String(
                    decoding: try JSONSerialization.data(withJSONObject: object, options: options), as: UTF8.self)
            }
            let files = [
                table.joined(separator: "\n") + pick(["", "\n"]), objects.joined(separator: pick(["", "\n"])),
                "[" + objects.joined(separator: ",") + "]",
            ]
            let expected: [[JSONValue]] = rows.map { $0.map { $0.isEmpty ? .null : .string($0) } }
            for file in files {
                let records = try read(
                    pick(pick(file.withAllLineEnds).withAndWithoutMark), pieceBytes: pick([1, 3, 999]))
                #expect(records.map { record in names.map { record[$0] } } == expected, "round \(round): \(file)")
            }
        }
    }

    @Test("A record has the line in which it begins, and its number where records share a line")
    func places() throws {
        let cases = [
            ("a,b\n1,\"x\n\ny\"\n\n2,z\n", ["line 2", "line 6"]),
            ("[\n{\"a\":\n1},\n\n{},{}]", ["line 2", "line 5", "line 5, record 3"]),
        ]
        for (text, places) in cases {
            for text in text.withAllLineEnds { #expect(try read(text.bytes).map(\.place) == places) }
        }
    }

    @Test("Known names get their own spelling, and others keep that of the file")
    func names() throws {
        let records = try read(",Le Ident,Other One\n0,007,\n".bytes, names: FieldNames(required: ["le_ident"]))
        #expect(records.first?.fields.map(\.name) == ["column 1", "le_ident", "Other One"])
        #expect(records.first?.fields.map(\.value) == ["0", "007", .null])
    }

    @Test(
        "The reader takes no more than two windows of an endless file before it yields a record or a fault",
        arguments: [
            ("a,b\n", "1,2\n", nil), ("[", #"{"a":1},"#, nil),
            ("a,b\n1,\"", "2\n3,", "line 2: a quote opens a field and is not closed within 1 MiB"),
            ("a,b\n1,", "2222", "line 2: the row is longer than 1 MiB"),
            ("\n{\"a\":\"", "xxxx", "line 2: the object is longer than 1 MiB. \(hint)"),
            (#"{"data":["#, "1,2,", "line 1: the object has more than 10000 values. \(hint)"),
            (
                "", "\0\0\0\0",
                "the input is binary data, or text in another encoding. For Excel's Unicode Text, use --encoding utf-16"
            ),
        ] as [(String, String, String?)])
    func endless(head: String, repeated: String, fault: String?) throws {
        let piece = String(repeating: repeated, count: 1024).bytes
        var taken = 0
        var outcome: String?
        do {
            var reader = try RecordReader(names: FieldNames()) {
                defer { taken += piece.count }
                return taken == 0 ? head.bytes + piece : piece
            }
            #expect(try reader.next() != nil)
        } catch { outcome = "\(error)" }
        #expect(outcome == fault)
        #expect(taken <= 2 * RecordReader.maxRecordBytes + 2 * piece.count)
    }

    @Test("Records of the greatest length are read, also where the window moves", arguments: [true, false])
    func longRecords(isTable: Bool) throws {
        let (head, before, after) = isTable ? ("a,b\n", "1,", "\n") : ("", #"{"b":""#, #""}"#)
        let text = String(repeating: "x", count: RecordReader.maxRecordBytes - before.count - after.count)
        let record = (before + text + after).bytes
        let values = try read(head.bytes + record + record + record).map { $0["b"] == .string(text) }
        #expect(values == [true, true, true])
        #expect(throws: RecordFault.self) { try read((head + before + "x" + text + after).bytes + record) }
    }

    @Test("The header is found below 99 lines with text, and not below 100")
    func titleLimit() throws {
        func file(_ count: Int) -> [UInt8] { (String(repeating: "title\n\n", count: count) + "a,b\n1,2\n").bytes }
        #expect(try read(file(99), names: FieldNames(required: ["a"])).map(\.line) == [200])
        #expect(throws: RecordFault.self) { try read(file(100), names: FieldNames(required: ["a"])) }
    }
}
