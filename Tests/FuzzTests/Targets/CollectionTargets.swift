import ACSReplicatedData
import ACSStore
import AutoClusterSyncNode
import NIOCore

@testable import ACSAPIValues
@testable import ACSImport
@testable import ACSNodeConfiguration
@testable import ACSOperations
@testable import ACSREST
@testable import AutoClusterSync

extension FuzzTarget {
    static let collections = [
        FuzzTarget(
            name: "record-queries",
            tokens: tokens("&", "=", ":", ",", "-", ":in=", ":null=", "sort=", "fields=", "1e999", "é", "\u{301}"),
            samples: { _ in
                [
                    "string=a&integer:gte=5&sort=-number,id&fields=json", "timestamp:lt=2026-01-02&boolean:null=true",
                    "id:in=a,b&string:starts_with=é&json:contains=x", #"sort=number&cursor=WzEuNSwiYSJd"#,
                ].map { Array($0.utf8) }
            }, check: checkQuery),
        FuzzTarget(
            name: "record-batches", tokens: tokens("null", "{}", "%2F", "/", "1e999", "-", "\"id\":", "\\u0000"),
            samples: { _ in
                [
                    #"{"method":"POST","url":"/api/things","body":{"id":7,"string":"é","timestamp":"2026-01-02"}}"#,
                    #"{"method":"PATCH","url":"/api/things/a","body":{"json":{"a":null}},"headers":{"If-Match":"*"}}"#,
                    #"{"method":"PUT","url":"/api/things/a%20b","body":{"integer":-1,"number":0.5,"boolean":true}}"#,
                ].map { Array(#"{"requests":[\#($0)]}"#.utf8) }
            }, check: checkBatch),
        FuzzTarget(
            name: "record-files", tokens: tokens(",", ";", "\"", "\n", "{", "}", "[", "]", "007", "1E5", "null", "-0"),
            samples: { _ in
                [
                    "id,a,b,c\nx,1,0.5,2026-01-02T03:04:05Z\ny,,1e+3,\n",
                    #"[{"id":1,"a":true,"b":[1]},{"id":2,"b":"é"}]"#,
                    #"{"others": [{"id": 1}], "Things": [{"id": "a", "n": 1.5}]}"#,
                    #"{"n": 2, "data": {"u1": {"a": {"$oid": "5f"}, "created_at": 1}, "u2": {"a": ".5"}}}"#,
                    "# made, today\nTitle;2026\nid;a;a;b %\n1;3,50;NA;.5\n2;1.250;7;3.10\n",
                ].map { Array($0.utf8) }
            }, check: checkFile),
    ]

    private static func tokens(_ texts: String...) -> [[UInt8]] { texts.map { Array($0.utf8) } }

    /// A field of each type, with the name of the type.
    private static let things: RecordResource = {
        let columns = FieldType.allCases.compactMap { CollectionLayout.Column("\($0)", $0) }
        guard let layout = CollectionLayout("things", fields: columns) else { preconditionFailure("no layout") }
        let declaration = CollectionDeclaration(layout: layout, fields: columns.map { FieldDeclaration(column: $0) })
        return RecordResource(declaration, basePath: "", clock: HeldClock())
    }()

    private static func checkQuery(_ input: [UInt8]) throws {
        var arguments = Arguments(client: Client())
        arguments.query = String(decoding: input, as: UTF8.self).split(separator: "&").map {
            (String($0.prefix { $0 != "=" }), String($0.drop { $0 != "=" }.dropFirst()))
        }
        arguments.parameters = arguments.query.filter { $0.name == "cursor" }.map { ($0.name, .text($0.value)) }
        guard let query = try? RecordList(arguments, things.declaration).selection.query else { return }
        let named = query.columns + query.conditions.map(\.column) + query.sortKeys.map(\.column)
        try require(named.allSatisfy(things.declaration.layout.columns.contains), "a query names another column")
        try require(query.cursor.map { $0.count == query.sortKeys.count } != false, "a cursor of another order")
    }

    private static func checkBatch(_ input: [UInt8]) throws {
        guard case .object(let body)? = try? JSONValue(parsing: input) else { return }
        var faults = RequestFaults()
        RecordBatch.schema.check(.object(body), at: "body", &faults)
        guard faults.list.isEmpty else { return }
        let batch = RecordBatch(body, ["things": things], basePath: "")
        let isWhole = batch.writes.count == body.objects("requests").count
        try require(isWhole == (batch.problem == nil), "a request is left out without a problem")
    }

    /// The declaration that is proposed for a file takes every value of that file.
    private static func checkFile(_ input: [UInt8]) throws {
        let source: RecordSource = RecordSource(collection: "things", reading: FileReading()) { names, _ in
            var pieces = [input][...]
            return try RecordReader(names: names) { pieces.popFirst() }
        }
        guard let proposal = try? ProposedDeclaration(source) else { return }
        var file: CollectionFile = try CollectionFile(source, into: try proposal.declaration)
        while case .object(let record)? = try file.next()?.json {
            for field in proposal.fields {
                try require(
                    field.type.content(of: record[field.name] ?? .null) != nil,
                    "\(field.name) does not fit the type \(field.type)")
            }
        }
        let shown: String = (proposal.notes + file.notes).joined() + proposal.yaml().replacing("\n", with: "")
        try require(
            !shown.unicodeScalars.contains { $0.properties.generalCategory == .control },
            "a note has a control character")
    }
}
