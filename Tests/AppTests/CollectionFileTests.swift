import ACSOperations
import ACSReplication
import Testing

@testable import ACSAPIValues
@testable import ACSNodeConfiguration
@testable import AutoClusterSync

@Suite("Files for collections")
struct CollectionFileTests {
    private func reader(_ text: String, _ names: FieldNames = FieldNames(list: "things")) throws -> RecordReader {
        var bytes: [UInt8]? = Array(text.utf8)
        return try RecordReader(names: names) { bytes.take() }
    }

    /// The records of a file, by the declaration that it gets.
    private func records(_ text: String, declaredBy sample: String? = nil, id: String? = nil, mark: DecimalMark? = nil)
        throws -> [JSONValue]
    {
        var sample = try reader(sample ?? text)
        let declaration = try #require(
            readSettings(ProposedDeclaration(&sample).yaml(collection: "things")).settings.collections.first)
        let names = CollectionFile.names(of: "things", fields: declaration.fields.map(\.name), idColumn: id)
        var file = CollectionFile(
            try reader(text, names), fields: declaration.fields.map { ($0.name, $0.type) }, idColumn: id, dateOrder: nil
        )
        (file.collection, file.conversion.decimalMark) = ("things", mark)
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
            ["Unit_price": .number("1.5"), "f_2024": "007", "no": true, "Grosse": .null, "id": "7"],
            ["Unit_price": .number("2.0"), "f_2024": .null, "no": .null, "Grosse": .null, "id": "8"],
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

    @Test("lines above the header are passed over")
    func titles() throws {
        let (table, expected) = (
            "id,name,n\nx,Tea,1\ny,Milk,2\n", JSONValue.object(JSONObject([("name", "Milk"), ("n", 2), ("id", "y")]))
        )
        #expect(try records("Shop export,,\n\n" + table).last == expected)
        let all = try records("Name,Shop,2026\n" + table, declaredBy: table)
        #expect(all.count == 2 && all.last == expected)
    }

    @Test("a number that can be read in two ways needs the decimal mark")
    func decimalMarks() throws {
        func numbers(_ cells: String, _ mark: DecimalMark?) throws -> [JSONValue] {
            try records("n;other\n" + cells.replacing(" ", with: ";x\n") + ";x\n", declaredBy: "n\n0.5\n", mark: mark)
        }
        #expect(try numbers("1.250 -1.250,5 3,5", .comma) == ["1250.0", "-1250.5", "3.5"].map { ["n": .number($0)] })
        #expect(try numbers("1.250 1,250.5", .point) == ["1.25", "1250.5"].map { ["n": .number($0)] })
        #expect(try numbers("0.5 1.250", nil).count == 2)
        for (cell, mark) in [("1.250", nil), ("3,5", nil), ("3.5", DecimalMark.comma), ("3,5", .point)] {
            #expect(throws: RecordFault.self) { try numbers(cell, mark) }
        }
    }

    @Test("of the rescued lines, those of the collection are read")
    func rescued() throws {
        let text = """
            {"extern_id": "a", "todo": "x", "completed": false, "created_at": "2026-01-02T03:04:05.678Z"}
            {"_collection": "others", "id": "1", "n": 1}
            {"_collection": "things", "id": "1", "n": 2}
            """
        #expect(try records(text, declaredBy: "id,n\n1,2\n") == [["n": 2, "id": "1"]])
    }

    @Test("of several arrays in an object, the one with the collection's name is read", arguments: [1, 30_000])
    func lists(otherCount: Int) throws {
        let others =
            #""others": ["#
            + repeatElement(#"{"id": 1, "text": "]} and more than a line"}"#, count: otherCount).joined(separator: ",")
            + "]"
        #expect(try records(#"{\#(others), "Things": [{"id": 2}], "empty": []}"#) == [["id": "2"]])
        let fault = #expect(throws: RecordFault.self) { try records("{\(others)}") }
        #expect(fault?.description.contains("the file has the arrays 'others'") == true)
        #expect(try records(#"{"things": [{"n": 1}], "id": 3}"#) == [["things": [["n": 1]], "id": "3"]])
    }

    @Test(
        "a fault names its line and its column",
        arguments: [
            ("id,n\n1,2\n2,x\n", "line 3, n: expected an integer, found 'x'"),
            ("id,n\n1,2\n1,3\n", "line 3, id: an earlier record has the id '1' too"),
            ("id,n\n,2\n", "line 2, id: the id is missing or empty; --id names its column"),
            ("id,n,N \n1,2,3\n", "line 2: 'n' and 'N' are the same field"),
            ("foo,bar\n1,2\n", "the table has no header with a field of the collection; its first line has 'foo, bar'"),
            (#"{"foo": 1}"#, "line 1: the record has no field of the collection"),
        ])
    func fault(text: String, message: String) {
        #expect(throws: RecordFault(message)) { try records(text, declaredBy: "id,n\n1,2\n") }
    }
}
