import ACSAPIValues
import ACSRuntime
import Foundation
import Testing

@testable import ACSImport
@testable import ACSNodeConfiguration

@Suite("Files of todos")
struct TodoFileTests {
    private struct Outcome {
        /// Each as `extern_id|todo|completed|created_at`.
        var todos: [String] = []
        var notes: [String] = []
        var fault = ""

        init(_ bytes: [UInt8], order: FieldTime.DateOrder? = nil) {
            do {
                var file = try TodoFile(dateOrder: order, source: source(bytes))
                while case .object(let todo)? = try file.next()?.json {
                    let completed = todo.boolean("completed").map { "\($0)" }
                    let values = [todo.string("extern_id"), todo.string("todo"), completed, todo.string("created_at")]
                    todos.append(values.compactMap { $0 }.joined(separator: "|"))
                }
                notes = file.notes
            } catch { fault = "\(error)" }
        }
    }

    private static let header = "extern_id,todo,completed\n"
    private static let rows = "7,Käse 😀,true\nb,\"Tea, hot\",false\n"
    private static let first = #"{"extern_id":"7","todo":"Käse 😀","completed":true}"#
    private static let second = #"{"extern_id":"b","todo":"Tea, hot","completed":false}"#

    private static let tables: [String] = [
        header + rows, header + String(rows.dropLast()), "\n\n\(header)\n  \n\(rows),,\n,,\n\u{1a}",
        "extern_id;todo;completed\n7;Käse 😀;WAHR\nb;Tea, hot;FALSCH\n",
        "extern_id\ttodo\tcompleted\n7\tKäse 😀\t1\nb\tTea, hot\t0\n",
        "extern_id|todo|completed\n7|Käse 😀|Yes\nb|Tea, hot|no\n",
        "| extern_id | todo | completed |\n|---|:---|---|\n| 7 | Käse 😀 | t |\n| b | Tea, hot | f |\n",
        "|extern_id|todo|completed|\n|:-|--|-|\n|7|Käse 😀|t|\n|b|Tea, hot|f|\n",
        "\(header)7,Käse 😀,true\nTodo,Extern ID,Completed,notes\n\"Tea, hot\",b,false,\n",
        "extern_id,todo,completed,notes\n7,Käse 😀,true,x,\nb,\"Tea, hot\",false,y,\n",
        "sep=:\nextern_id:todo:completed\n7:Käse 😀:TRUE\nb:Tea, hot:FALSE\n",
        "[Draft] \"My todos; 5,,\nExported:,today,\n,,\n\(header)\(rows)", "```csv\n\(header)\(rows)```\n",
        " Extern ID , \"TODO\" , Completed,,\n 7 , Käse 😀 , true,,\nb, \"Tea, hot\" , \"false\",,\n",
        ",completed,notes,todo,notes,externId\n0,1.0,x,Käse 😀,y,7\n1,0.0,,\"Tea, hot\",,b\n",
        "extern_id,todo,completed,created_at\n7,Käse 😀,true\nb,\"Tea, hot\",false",
        "\(header)7,Käse 😀,true\n\u{feff}todo,extern_id,completed\n\"Tea, hot\",b,false\n",
    ]

    private static let objects: [String] = [
        "\(first)\n\(second)\n", first + second, "[\(first),\(second)]", "[\n \(first),\n \(second),\n]\n",
        "[\(first)]\n[]\n\u{feff}[\(second)]", "{ \"todos\": [\(first),\(second)] }", "\u{1e}\(first)\n\u{1e}\(second)",
        "```json\n// Mine\n\(first),\n# more\n\(second)\n```\n",
        "{\n \"id\": 3,\n \"Extern ID\": 7,\n \"todo\": \"K\\u00e4se 😀\",\n \"completed\": 1\n}\n\(second)",
        #"{"extern_id":"7","todo":"Käse 😀","completed":" TRUE ","created_at":null,"tags":[{"a":"}\""}]}"# + second,
    ]

    @Test(
        "A saved file gives the todos of the clean one, with each line end, and with a byte order mark",
        arguments: tables + objects)
    func forms(text: String) {
        for bytes in text.withAllLineEnds.flatMap(\.withAndWithoutMark) {
            let outcome = Outcome(bytes)
            #expect(outcome.fault == "")
            #expect(outcome.todos == ["7|Käse 😀|true", "b|Tea, hot|false"])
        }
    }

    @Test("A file without records gives no todos", arguments: ["", " \n", "[]", header, #"{"todos":[]}"#])
    func empty(text: String) {
        for outcome in text.withAndWithoutMark.map({ Outcome($0) }) {
            #expect(outcome.todos == [] && outcome.fault == "")
        }
    }

    @Test("A separator without quotes does not push a part of the text into an ignored column")
    func shifted() {
        let outcome = Outcome("extern_id,todo,notes\na,Tea,\nb,Buy milk, eggs,\n".bytes)
        #expect(outcome.todos == ["a|Tea"] && outcome.fault.hasPrefix("line 3: the row has 4 fields"))
    }

    @Test("Texts stay as they are written")
    func texts() {
        let table = "extern_id,todo\n007,5\" nail\n1E5,\" a \"\"b\"\"\r\nc \"\nNULL,=1+1\n"
        #expect(Outcome(table.bytes).todos == ["007|5\" nail", "1E5| a \"b\"\nc ", "NULL|=1+1"])
        #expect(Outcome(#"{"extern_id":"1E+11","todo":" a\r\n"}"#.bytes).todos == ["1E+11| a\r\n"])
    }

    @Test(
        "A time is converted to UTC",
        arguments: [
            "2026-01-02T15:04:00Z", "2026-01-02t15:04:00.0000000001z", "2026-01-02T15:04:00+00:00",
            "2026-01-02 20:34:00+05:30", "2026-01-02T10:04-0500", "2026-01-02 16:04:00,000+01", "2026-01-02 15:04:00",
            "2026-01-03 02:04:00 +1100 AEDT m=+245.85", "2026-01-02 15:04:00 UTC", "2026/1/2 3:04 PM",
            "2026-01-03 12:04:00 am GMT+9", "02.01.2026 15:04", "2/1/2026, 3:04:00\u{202f}PM",
        ])
    func times(text: String) {
        let outcome = Outcome("extern_id;todo;created_at\na;b;\(text)".bytes, order: .dayFirst)
        #expect(outcome.todos == ["a|b|2026-01-02T15:04:00.000Z"], "\(outcome.fault)")
    }

    @Test("The notes tell what was left out or assumed")
    func notes() {
        let text = "sep=,\nMy list\nid,extern_id,todo,created_at,owner,blank\n1,a,b,1/2/2026,me,\n"
        let outcome = Outcome(text.bytes, order: .monthFirst)
        #expect(outcome.todos == ["a|b|2026-01-02T00:00:00.000Z"])
        #expect(
            outcome.notes == [
                "Ignored 1 line above the header.", "Ignored what a todo does not have: 'owner'.",
                "Read times without an offset as UTC.",
            ])
        #expect(Outcome((Self.header + Self.rows).bytes).notes == [])
        #expect(
            Outcome((Self.header + "a,\"Tea\nb,5\",1\nc,Jam\n").bytes).notes == [
                "Some rows have fewer fields than the header, the first in line 4.",
                "Some quoted texts span several lines, the first from line 2.",
            ])
    }

    private static let wrongRows: [(String, String)] = [
        ("b,Tea, hot,true,,x\n", "line 3: the row has 6 fields, but the header has 4"),
        ("b,\"Tea\nc,Jam\n", "line 3: a quote opens a field and is not closed before the end"),
        ("b,\"Tea\nc,\"Jam\"\n", "line 3: text follows the closing quote"),
        ("b,Te", "line 3: the file seems cut off"), (",Tea,,\n", "line 3, extern_id: the value is missing"),
        ("1.23457E+11,Tea\n", "line 3, extern_id: '1.23457E+11' is"),
        ("..,Tea\n", "line 3, extern_id: expected anything but"),
        ("b,\(String(repeating: "x", count: 501))\n", "line 3, todo: expected length <= 500"),
        ("b,Tea,\u{1b}[2J\n", #"line 3, completed: expected true or false, 1 or 0, yes or no, found '\u{1B}[2J'"#),
        ("b,Tea,,01/02/2026\n", "line 3, created_at: '01/02/2026' has its year last"),
        ("b,Tea,,22/01/2026\n", "line 3, created_at: '22/01/2026' has its year last"),
        ("b,Tea,,01/02/26\n", "line 3, created_at: expected a time"),
        ("b,Tea,,46024\n", "line 3, created_at: expected a time"),
        ("b,Tea,,2026-01-02 03:04 CET\n", "line 3, created_at: expected a time"),
        ("b,Tea,,2026-02-30\n", "line 3, created_at: expected a day and a time that exist"),
    ]

    private static let wrongObjects: [(String, String)] = [
        ("", "line 3: the file is cut off: the array that begins in line 1"),
        (#"{"extern_id":"b","completed":tr"#, "line 3: the file is cut off: the object"),
        ("{\"extern_id\":\"b\n\(second)]", "line 3: the line ends in the middle"),
        ("{\n'todo':1}]", "line 3: the object is not valid JSON: expected a member name in line 4"),
        ("7]", "line 3: expected a JSON object, found '7]'"),
        (#"{"id":1,"todo":"x"}]"#, "line 3: the object has no extern_id, only 'id', 'todo'"),
        (#"{"extern_id":"b","todo":null}]"#, "line 3, todo: the value is missing"),
        (#"{"extern_id":1.0,"todo":"x"}]"#, "line 3, extern_id: expected a text or a whole number"),
        (#"{"extern_id":"b","todo":["x"]}]"#, "line 3, todo: expected a text, found an array"),
        (#"{"extern_id":"b","todo":"x","TODO":"y"}]"#, "line 3: the object has two spellings of 'todo'"),
        (#"{"extern_id":"b","todo":"x","completed":2}]"#, "line 3, completed: expected true or false"),
        (#"{"extern_id":"b","todo":"x","compelted":1}]"#, "line 3: a todo has no 'compelted'. Rename it to completed"),
        (#"{"extern_id":"b","todo":"x","Done":1}]"#, "line 3: a todo has no 'Done'. Rename it to completed"),
    ]

    @Test("A fault names its line and its cause, and the todos before it are read")
    func faults() {
        let heads = ["extern_id,todo,completed,created_at\n7,Käse 😀,true,\n", "[\n\(Self.first),\n"]
        for (head, cases) in zip(heads, [Self.wrongRows, Self.wrongObjects]) {
            for (text, message) in cases {
                let outcome = Outcome((head + text).bytes)
                #expect(outcome.fault.hasPrefix(message), "\(outcome.fault)")
                #expect(outcome.todos == ["7|Käse 😀|true"])
            }
        }
    }

    @Test("A file that holds no todos is refused with its kind")
    func otherFiles() {
        let cases: [([UInt8], String)] = [
            ([0x50, 0x4b, 3, 4, 20, 0], ".xlsx"), ([0x1f, 0x8b, 8, 0], "gzip"), ([0xd0, 0xcf, 0x11, 0xe0], ".xls"),
            ("SQLite format 3\0".bytes, "export --from"), (Self.rows.bytes, "lacks extern_id and todo"),
            ("Mine\nid;todo\n1;x\n".bytes, "The line 'id;todo' lacks extern_id"),
            ("extern_id,todo,Todo\n".bytes, "line 1: the header has the column 'todo' twice"),
            (#"{"todos":[],"more":[]}"#.bytes, "expected '}' after the array"),
            ("extern_id,todo\na,😀".bytes.dropLast(2), "line 2: the text is not UTF-8"),
        ]
        for (bytes, message) in cases { #expect(Outcome(bytes).fault.contains(message), "\(Outcome(bytes).fault)") }
    }
}
