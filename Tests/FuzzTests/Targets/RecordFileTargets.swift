import ACSAPIValues
@testable import ACSImport
@testable import ACSNodeConfiguration
@testable import AutoClusterSync

extension FuzzTarget {
    static let recordFiles = [
        todoFile(
            name: "import-table", tokens: [",", ";", "\t", "\"", "\"\"", "\r", "\n", "sep=", "\u{feff}", "---", " PM"],
            samples: [
                "extern_id,todo,completed,created_at\na,\"Tea, \"\"hot\"\"\n\",TRUE,2026-01-02T03:04:05.6+01:00\nb,é,,\n",
                "sep=;\r\nTitle\r\nTodo;Extern ID;Created at;x\r\n😀;7;2.1.2026 3:04 PM;y\r\n;;;\r\n",
            ]),
        todoFile(
            name: "import-json", tokens: ["{", "}", "[", "]", "\"", "\\", ",", "\n", "//", "null", "\u{feff}"],
            samples: [
                #"[{"id":1,"extern_id":"a","todo":"\"}é","completed":1},{"extern_id":7,"todo":"😀","x":[{}]}]"#,
                #"{"todos":[{"extern_id":"a","todo":"b","created_at":"2026-01-02 03:04:05 +0100 CET"}]}"#,
                "{\"extern_id\":\"a\",\n\"todo\":\"b\"}\n{\"extern_id\":\"c\",\"todo\":\"d\"}\n",
            ]),
    ]

    private static func todoFile(name: String, tokens: [String], samples: [String]) -> Self {
        FuzzTarget(
            name: name, tokens: tokens.map { Array($0.utf8) },
            samples: { _ in
                samples.flatMap { [Array($0.utf8), $0.utf16.flatMap { [UInt8($0 & 0xff), UInt8($0 >> 8)] }] }
            },
            check: { input in
                var pieces = [Array(input.prefix(7)), Array(input.dropFirst(7))][...]
                var count = 0
                do {
                    var file = try TodoFile(dateOrder: .dayFirst) { pieces.popFirst() }
                    while try file.next() != nil {
                        count += 1
                        try require(count <= input.count, "more todos than bytes")
                    }
                } catch let fault as RecordFault {
                    let hasControls = fault.description.unicodeScalars.contains {
                        $0.properties.generalCategory == .control
                    }
                    try require(
                        !hasControls, "a message has a control character: \(fault.description.debugDescription)")
                }
            })
    }
}
