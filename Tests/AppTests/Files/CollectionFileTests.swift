import ACSOperations
import ACSReplicatedData
import Testing

@testable import ACSAPIValues
@testable import ACSImport
@testable import ACSNodeConfiguration
@testable import AutoClusterSync

@Suite("Files for collections")
struct CollectionFileTests {
    /// A file, what it gives, and a part of the notes of `declare`; empty: there is no note.
    struct Form: Sendable, CustomTestStringConvertible {
        let text: String
        let records: [String]
        let note: String
        let options: String

        init(_ text: String, _ records: String..., note: String = "", options: String = "") {
            (self.text, self.records, self.note, self.options) = (text, records, note, options)
        }

        var testDescription: String { "\(text.debugDescription) \(options)" }
    }

    @Test(
        "the proposed type changes no value",
        arguments: [
            ("1 -5 9223372036854775807", FieldType.integer), ("1 007", .string), ("1 1E5", .string), ("1 +1", .string),
            ("1 -0", .string), ("1 1.50 1e-05 59.947700500488281", .number), ("0.5 9007199254740993", .string),
            ("0.12345678901234567890", .string), ("9223372036854775808", .string), ("TRUE false", .boolean),
            ("2026-01-02T03:04:05.678Z", .timestamp), ("2026-01-02T03:04:05.6789Z", .string),
            ("2026-01-02T03:04:05+01:00", .string), ("2026-01-02", .string), ("", .string),
            (".097 -.5 1.5E10", .number), ("3.2999999999999998223 19.989999999999998436 5.0", .number),
            (#"9 NA NULL \N n/a"#, .integer), ("NA NULL", .string), ("3.1 3.9 3.10", .string), ("3.5 3.50", .number),
        ])
    func guess(cells: String, type: FieldType) {
        var guess = TypeGuess()
        for cell in cells.split(separator: " ") { guess.note(.string(String(cell)), isCell: true) }
        #expect(guess.type == type)
    }

    private static let tea: String = #"[{"id": 1, "name": "Tea"}, {"id": 2, "name": "Milk"}]"#
    private static let (first, second): (String, String) = ("name='Tea' id='1'", "name='Milk' id='2'")

    private static let wrappers: [Form] = [
        Form(#"{"Things": \#(tea)}"#, first, second),
        Form(#"{"page": {"n": [1]}, "things": \#(tea), "total": 2}"#, first, second, note: "ignored 'page', 'total'"),
        Form(#"{"others": [{"a": "]}\""}], "things": \#(tea), "more": [{}]}"#, first, second, note: "'others', 'more'"),
        Form(#"{"errors": [], "data": \#(tea)}"#, first, second, note: "Read the records in 'data'"),
        Form(#"{"meta": {"n": 2}, "result": {"hits": \#(tea)}}"#, first, second, note: "in 'result.hits'"),
        Form(#"{"things": [{"id": 1, "total": 5}], "total": 1}"#, "total=5 id='1'", note: "ignored 'total'"),
        Form(#"{"things": [{"id": 1}]} {"things": [{"id": 2}]}"#, "id='1'", "id='2'", note: "in 'things'"),
        Form(
            #"{"type": "FeatureCollection", "bbox": [1], "features": [{"type": "Feature", "id": 1, "properties": {"a": 2}}]}"#,
            "type='Feature' properties={'a':2} id='1'", note: "in 'features'"),
        Form(#"{"1": {"name": "Tea"}, "2": {"name": "Milk"}}"#, first, second, note: "with its name as the id"),
        Form(#"{"n": 2, "things": {"a": {"id": 1}, "2": {"id": 2}}}"#, "key='a' id='1'", "id='2'", note: "of 'things'"),
        Form(
            #"{"messages": [{"a": 1}]}"# + "\n" + #"{"messages": []}"#, "messages=[{'a':1}]", "messages=[]",
            note: "no column id"),
        Form(#"{"id": 1, "name": "Tea"}"#, first, note: "the whole file as one record"),
        Form(#"[{"id": 1, "data": [{"a": 1}]}]"#, "data=[{'a':1}] id='1'", note: "the whole file as one record"),
        Form(
            #"{"id": 1, "parts": [{"id": 2, "parts": []}]}"#, "parts=[{'id':2,'parts':[]}] id='1'", note: "one record"),
    ]

    private static let headers: [Form] = [
        Form(
            "\u{feff}Id;Unit price (€);no;Größe\r\n7;1.5;TRUE;\r\n8;2\r\n", "Unit_price=1.5 no=true Grosse=null id='7'",
            "Unit_price=2.0 no=null Grosse=null id='8'", note: "fewer fields"),
        Form("id;Preis, EUR\n1;3,50\n", "Preis_EUR='3,50' id='1'", note: "Read ';' as the separator, but ','"),
        Form("id\tname, first\n1\tLee, Ann\n2\tBo\n", "name_first='Lee, Ann' id='1'", "name_first='Bo' id='2'"),
        Form("id,tags\n1,a|b|c\n2,d|e|f\n", "tags='a|b|c' id='1'", "tags='d|e|f' id='2'"),
        Form("id:name\n1:Tea\n", first, options: "--separator :"),
        Form("id name\n1 Tea\n", "id_name='1 Tea'", note: "single column"),
        Form("1,Oslo\n2,Bern\n", "f_1=2 Oslo='Bern'", note: "looks like data: it has '1'"),
        Form("Ann,Oslo\nBob,Oslo\n", "Ann='Bob' Oslo='Oslo'", note: "looks like data: it has 'Oslo'"),
        Form("Ann,Oslo\nBob,Bern\n", "Ann='Bob' Oslo='Bern'", note: "the row with 'Ann' as the header"),
        Form("id,n\na,5\nTotal:,5\n", "n=5 id='a'", "n=5 id='Total:'", note: "line 3 as a record, though it looks"),
        Form("id,n\nsum,5\nmean,2\n", "n=5 id='sum'", "n=2 id='mean'"),
        Form("id,n\na,5\nsum:2,2\n", "n=5 id='a'", "n=2 id='sum:2'"),
        Form("id,use\nmax,finds one\nsum,adds up\n", "use='finds one' id='max'", "use='adds up' id='sum'"),
        Form("My list\n\nAnn,Oslo\nBob,Bern\n", "Ann='Bob' Oslo='Bern'", note: "the row with 'Ann' as the header"),
        Form(",city\nAnn,Oslo\n", "column_1='Ann' city='Oslo'", note: "the row with 'city' as the header"),
        Form("1,Oslo\n", "column_1=1 column_2='Oslo' id='1'", options: "--header none --id column_1"),
        Form("id,2025,2026\n1,2,3\n", "f_2025=2 f_2026=3 id='1'"),
        Form("# by shop, today\nid,name\n1,Tea\n# end\n", first, note: "Ignored 1 line above the header in line 2"),
        Form("# id,name\n1,Tea\n", first, note: "may be a comment"),
        Form("#,id\n5,1\n", "f_=5 id='1'"),
        Form("Shop export,,\n\nid,name,n\n1,Tea,5\n", "name='Tea' n=5 id='1'", note: "beginning with 'Shop export,,'"),
        Form("Report,2026-01-02\nid,name,n\n1,Tea,5\n", "name='Tea' n=5 id='1'", note: "Ignored 1 line"),
        Form("Report,2026-01-02\r\nid,name\r\n1,Tea\r\n", first, options: "--header 2"),
        Form("from,to\nto,from\na,b\n", "from='to' to='from'", "from='a' to='b'", note: "line 2 as a record"),
        Form("id,name\n1,Tea\nname,id\nMilk,2\n", first, second, note: "line 3 as a new header"),
        Form("id,name\n1,Tea\nname,id\n", first, "name='id' id='name'", options: "--header 1"),
        Form("id,name\n1,Tea\nid,name\n2,Milk\n", first, second, note: "repeat the header"),
        Form("id,Change %,Change\n1,3.5,20\n", "Change_2=3.5 Change=20 id='1'", note: "becomes the field Change_2"),
        Form(
            "id,Note,Note,note,Note_2\n1,a,b,c,d\n", "Note='a' Note_2_2='b' note_3='c' Note_2='d' id='1'", note: "taken"
        ),
    ]

    private static let ids: [Form] = [
        Form(
            #"[{"_id": {"$oid": "5f"}, "id": 7, "n": {"$numberLong": "5"}, "at": {"$date": 0}}, {"_id": 2}]"#,
            "id_2=7 n=5 at='1970-01-01T00:00:00.000Z' id='5f'", "id='2'", note: "The ids come from '_id'"),
        Form("id,n\n7,1\n7,2\n,3\n", "id_2=7 n=1", "id_2=7 n=2", "id_2=null n=3", note: "id_2", options: "--new-ids"),
        Form("id,sku\n71,tea\n", "id_2=71 sku='tea' id='tea'", note: "id_2", options: "--id sku"),
        Form(
            #"[{"key": 1, "code": "5", "mixed": 1}, {"key": 2, "mixed": "1"}]"#, "key=1 code='5' mixed=1 id='1'",
            "key=2 mixed='1' id='2'", note: "mixed has the type json", options: "--id key"),
        Form(#"[{"id": 1, "created_at": 1700000000}]"#, "created_at_2=1700000000 id='1'", note: "'1700000000'"),
        Form("id,Created At\n1,1/2/2026\n", "Created_At_2='1/2/2026' id='1'", note: "--date-order"),
        Form(
            "id,created_at\n1,1/2/2026\n", "created_at='2026-02-01T00:00:00.000Z' id='1'", note: "UTC",
            options: "--date-order dmy"),
    ]

    private static let numbers: [Form] = [
        Form(
            "id\tp\tn\n1\t3,50\t1.250\n2\t1 200,5\t800\n", "p=3.5 n=1250 id='1'", "p=1200.5 n=800 id='2'",
            options: "--decimal-mark comma"),
        Form("id;p\n1;3,50\n", "p='3,50' id='1'", note: "'3,50' needs --decimal-mark comma"),
        Form("id,n\n1,\"1,500\"\n", "n='1,500' id='1'", note: "--decimal-mark point or comma"),
        Form(
            "id,n\n1,1.250\n2,800\n", "n=1.25 id='1'", "n=800.0 id='2'",
            note: "Read '1.250' in the column 'n' as a fraction"),
        Form("id,v\n1,3.1\n2,3.10\n", "v='3.1' id='1'", "v='3.10' id='2'", note: "'3.1' and '3.10'"),
        Form("id,v\n1,1.9\n2,1.10\n", "v=1.9 id='1'", "v=1.1 id='2'", note: "'1.10' loses its last zero"),
        Form("id,v\n1,3.20\n2,3.11\n3,3.8\n", "v=3.2 id='1'", "v=3.11 id='2'", "v=3.8 id='3'", note: "versions"),
        Form("id,v\n1,1.9\n2,1.100\n", "v=1.9 id='1'", "v=1.1 id='2'", note: "'1.100' loses"),
        Form("id,p\n1,1.90\n2,1.10\n", "p=1.9 id='1'", "p=1.1 id='2'"),
        Form("id,p\n1,3.5\n2,3.50\n", "p=3.5 id='1'", "p=3.5 id='2'", note: "'3.5' and '3.50' are equal"),
        Form(#"[{"id": 1, "p": 3.2999999999999998223}]"#, "p=3.2999999999999998223 id='1'"),
        Form("id,p\n1,-.5\n2,3.2999999999999998223\n", "p=-0.5 id='1'", "p=3.3 id='2'"),
        Form(
            "id,n,land\n1,9,DE\n2,NA,NA\n", "n=9 land='DE' id='1'", "n=null land='NA' id='2'",
            note: "null: 'NA' in 'n'."),
        Form("id,n\n1,9\n2,?\n", "n='9' id='1'", "n='?' id='2'", note: "--null '?'"),
        Form("id,n\n1,9\n2,-\n", "n=9 id='1'", "n=null id='2'", options: "--null -"),
        Form("id,p\n1,$3.50\n", "p='$3.50' id='1'", note: "has a unit"),
        Form("\"id\",zip,n\n\"a\",\"10115\",5\n", "zip='10115' n=5 id='a'"),
        Form("id,zip\n1,01234\n2,50667\n", "zip='01234' id='1'", "zip='50667' id='2'"),
    ]

    @Test("each form gives its records, and each guess is named", arguments: wrappers + headers + ids + numbers)
    func forms(form: Form) throws {
        let file: TestFile = try TestFile(form.text, form.options)
        #expect(file.records == form.records)
        #expect(
            form.note.isEmpty ? file.notes.declare.isEmpty : file.notes.declare.contains(form.note), "\(file.notes)")
        #expect(!file.notes.import.contains("does not declare"))
    }

    @Test(
        "declare refuses what an import could not take, with the value and the option",
        arguments: [
            (
                "id,n\n7,1\n7,2\n",
                "line 3, id: an earlier record has the id '7' too; --id names another column, and --new-ids"
            ),
            ("id,n\n7,1\n,2\n", "line 3, id: the id is missing or empty; --id names another column, and --new-ids"),
            ("id,n\n..,1\n", "line 2, id: '..' is no id"),
            (
                #"[{"_id": {"a": 1}}]"#,
                "line 1, _id: expected a text or a whole number as the id, found an object with 'a'"
            ),
            ("id\tp\tn\n1\t3,50\t1.250\n", "'1.250' in the column 'n' can be read in two ways"),
            ("id;n\n1;1.250\n", "line 2, n: expected --decimal-mark point or comma"),
            (#"{"a": [{}], "b": [{}]}"#, "the file has the arrays 'a', 'b'"),
            (#"{"things": [{"id": 1}, {"id""#, "line 1: the file is cut off"),
            ("name,age\nLee, Ann,3\n", "line 2: the row has 3 fields"),
            ("<?xml version=\"1.0\"?>\n<a/>\n", "the input is XML"),
            ("---\n- a: 1\n", "the input is YAML"),
            ("version https://git-lfs.github.com/spec/v1\n", "the input is a pointer"),
        ])
    func refusal(text: String, message: String) {
        let fault: String = TestFile.fault(text)
        #expect(fault.hasPrefix(message), "\(fault)")
    }

    @Test("declare names a row of totals that it refuses for the lack of an id")
    func totalsWithoutID() {
        let fault = TestFile.fault("id,item,n\n1,a,5\n2,b,6\n,Total,11\n")
        #expect(fault.hasPrefix("line 4, id: the id is missing") && fault.contains("row of totals"), "\(fault)")
    }

    @Test("declare refuses a value above the limit, and takes a header and a value below theirs")
    func sizes() throws {
        let long: String = String(repeating: "x", count: FieldValue.maxBytes)
        #expect(try TestFile("id,\(long)\n1,\(long)\n").objects.count == 1)
        #expect(TestFile.fault("id,a\n1,\(long)x\n").hasPrefix("line 2, a: expected"))
    }

    @Test("headings that are equal for 64 characters get distinct names, and comments that stay comments")
    func longHeadings() throws {
        let start: String = String(repeating: "Имя ", count: 20)
        let file: TestFile = try TestFile("id,\(start)[Tea],\"\(start)\n\u{1b}[Milk]\"\n1,a,b\n")
        #expect(file.fields.count == 2 && file.fields[1].hasSuffix("_2: string"))
        #expect(file.yaml.contains("[Tea]'\n") && file.yaml.hasSuffix(#"\n\u{1B}[Milk]'"# + "\n"))
        #expect(file.objects.first?.members.map(\.value) == ["a", "b", "1"])
    }

    @Test("the name of a file settles a tie of separators, and keeps each line of JSON Lines a record")
    func extensions() throws {
        #expect(try TestFile("id\ta,b\n1\tx,y\n", named: "tsv").notes.declare == "")
        #expect(try TestFile(#"{"things": [{"a": 1}]}"#, named: "jsonl").records == ["things=[{'a':1}]"])
    }

    @Test("a declaration decides what the file leaves open")
    func declared() throws {
        let table: String = "id,name,n\nx,Tea,1\n"
        #expect(try TestFile("Name,Shop,2026\n" + table, declaredBy: table).records == ["name='Tea' n=1 id='x'"])
        #expect(try TestFile("a;b,n\nx;y,1\n", declaredBy: "a;b,n\nx,1\n").records == ["a_b='x;y' n=1"])
        let order: String = #"{"id": 1, "items": [{"id": 5, "n": 2}]}"#
        #expect(try TestFile(order, declaredBy: "[\(order)]").records == ["items=[{'id':5,'n':2}] id='1'"])
        let mongo: String = #"{"id": 1, "ref": {"$oid": "5f"}}"#
        #expect(try TestFile(mongo, declaredBy: #"{"ref": [1]}"#).records == ["ref={'$oid':'5f'} id='1'"])
        #expect(try TestFile("id,N,n %\n1,2,3\n", declaredBy: table).notes.import.contains("does not declare: 'n %'"))
    }

    @Test(
        "an object that fits the declaration better than its arrays is one record",
        arguments: [
            #""tags": [{"id": 5, "name": "hot"}]"#,
            #""a": 1, "b": 2, "c": 3, "tags": [{"id": 5, "x": 1}], "shops": [{"id": 6, "y": 1}]"#,
        ])
    func singleRecord(rest: String) throws {
        let file: TestFile = try TestFile(
            #"{"id": 1, "name": "Tea", "n": 3, \#(rest)}"#, declaredBy: "id,name,n\nx,y,1\n")
        #expect(file.records == ["name='Tea' n=3 id='1'"])
    }

    @Test("the column created_at is the time of creation, also beside a field that is spelled like it")
    func createdAt() throws {
        let file: TestFile = try TestFile("id,created_at\n1,2020-01-02\n", declaredBy: "id,createdAt\n1,x\n")
        #expect(file.records == ["created_at='2020-01-02T00:00:00.000Z' id='1'"])
    }

    @Test("a number that can be read in two ways needs the decimal mark")
    func decimalMarks() throws {
        func table(_ cells: String) -> String { "n;other\n" + cells.replacing(" ", with: ";x\n") + ";x\n" }
        func numbers(_ cells: String, _ options: String) throws -> [String] {
            try TestFile(table(cells), options, declaredBy: "n\n0.5\n").records
        }
        #expect(try numbers("1.250 -1.250,5 3,5", "--decimal-mark comma") == ["n=1250.0", "n=-1250.5", "n=3.5"])
        #expect(try numbers("1.250 1,250.5", "--decimal-mark point") == ["n=1.25", "n=1250.5"])
        #expect(try numbers("0.5 1.250", "").count == 2)
        for (cell, options) in [
            ("1.250", ""), ("3,5", ""), ("3.5", "--decimal-mark comma"), ("3,5", "--decimal-mark point"),
        ] {
            #expect(TestFile.fault(table(cell), options, declaredBy: "n\n0.5\n").contains("--decimal-mark"))
        }
        #expect(TestFile.fault("p\tn\n3,50\t1.250\n", declaredBy: "n\n0.5\n").contains("two ways"))
    }

    @Test("of the rescued lines, those of the collection are read")
    func rescued() throws {
        let text = """
            {"extern_id": "a", "todo": "x", "completed": false, "created_at": "2026-01-02T03:04:05.678Z"}
            {"_collection": "others", "id": "1", "n": 1}
            {"_collection": "things", "id": "1", "n": 2}
            """
        #expect(try TestFile(text, declaredBy: "id,n\n1,2\n").records == ["n=2 id='1'"])
    }

    @Test("new ids ascend in the order of the file")
    func order() throws {
        let ids: [String] = try TestFile("n\n" + String(repeating: "1\n", count: 5_000)).objects.compactMap {
            $0.string("id")
        }
        #expect(Set(ids).count == 5_000 && ids == ids.sorted())
    }

    @Test(
        "a fault names its line and its column",
        arguments: [
            ("id,n\n1,2\n2,x\n", "line 3, n: expected an integer, or --null for a text that means no value, found 'x'"),
            ("id,n\n1,\"1,500\"\n", "line 2, n: expected an integer, or --decimal-mark point, found '1,500'"),
            ("id,n\n1,1.5\n", "line 2, n: expected an integer, found '1.5'"),
            (#"{"id": 1, "n_": 2} {"id": 2, "n": 3}"#, "line 1, record 2: 'n_' and 'n' are the same field"),
            ("foo,bar\n1,2\n", "the table has no header with a field of the collection; its first line has 'foo, bar'"),
            (#"{"foo": 1}"#, "line 1: the record has no field of the collection"),
        ])
    func fault(text: String, message: String) { #expect(TestFile.fault(text, declaredBy: "id,n\n1,2\n") == message) }
}
