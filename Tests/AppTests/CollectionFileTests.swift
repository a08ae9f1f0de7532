import Operations
import Replication
import Testing

@testable import AutoClusterSync

@Suite("Files for collections")
struct CollectionFileTests {
    private func reader(_ text: String) throws -> RecordReader {
        var bytes: [UInt8]? = Array(text.utf8)
        return try RecordReader(names: FieldNames()) { bytes.take() }
    }

    /// The records of a file, by the declaration that it gets.
    private func records(_ text: String, declaredBy sample: String? = nil, id: String? = nil) throws -> [JSONValue] {
        var sample = try reader(sample ?? text)
        let declaration = try #require(
            readSettings(ProposedDeclaration(&sample).yaml(collection: "things")).settings.collections.first)
        var file = CollectionFile(
            try reader(text), fields: declaration.fields.map { ($0.name, $0.type) }, idColumn: id, dateOrder: nil)
        var all: [JSONValue] = []
        while let record = try file.next() { all.append(record.json) }
        return all
    }

    @Test(
        "the proposed type changes no value",
        arguments: [
            ("1 -5 9223372036854775807", FieldType.integer), ("1 007", .string), ("1 1E5", .string), ("1 +1", .string),
            ("1 -0", .string), ("1 1.50 1e-05 59.947700500488281", .number), ("0.5 9007199254740993", .string),
            ("0.12345678901234567890", .string), ("9223372036854775808", .string), ("TRUE false", .boolean),
            ("2026-01-02T03:04:05.678Z", .timestamp), ("2026-01-02T03:04:05.6789Z", .string),
            ("2026-01-02T03:04:05+01:00", .string), ("2026-01-02", .string), ("", .string),
        ])
    func guess(cells: String, type: FieldType) {
        var guess = TypeGuess()
        for cell in cells.split(separator: " ") { guess.note(.string(String(cell)), isCell: true) }
        #expect(guess.type == type)
    }

    @Test("any header gives a declaration that takes its file")
    func header() throws {
        let text = "\u{feff}Id;Unit price (€);2024;no;Größe\r\n7;1.5;007;TRUE;\r\n8;2\r\n"
        let expected: [JSONValue] = [
            ["Unit_price": .number("1.5"), "f_2024": "007", "no": true, "Gruf6udfe": .null, "id": "7"],
            ["Unit_price": .number("2.0"), "f_2024": .null, "no": .null, "Gruf6udfe": .null, "id": "8"],
        ]
        #expect(try records(text) == expected)
    }

    @Test("JSON keeps its types, and the column of the ids stays a field")
    func json() throws {
        let text = #"[{"key": 1, "code": "5", "mixed": 1}, {"key": 2, "mixed": "1"}]"#
        #expect(
            try records(text, id: "key") == [
                ["key": 1, "code": "5", "mixed": 1, "id": "1"], ["key": 2, "mixed": "1", "id": "2"],
            ])
    }

    @Test(
        "a fault names its line and its column",
        arguments: [
            ("id,n\n1,2\n2,x\n", "line 3, n: expected an integer, found 'x'"),
            ("id,n\n1,2\n1,3\n", "line 3, id: an earlier record has the id '1' too"),
            ("id,n\n,2\n", "line 2, id: the id is missing or empty; --id names its column"),
            ("id,n,N \n1,2,3\n", "line 2: 'n' and 'N' are the same field"),
        ])
    func fault(text: String, message: String) {
        #expect(throws: RecordFault(message)) { try records(text, declaredBy: "id,n\n1,2\n") }
    }
}
