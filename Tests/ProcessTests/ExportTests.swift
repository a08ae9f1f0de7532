import Foundation
import Testing

@Suite("Export and import", .serialized, .timeLimit(.minutes(5)))
struct ExportTests {
    @Test("another node exports the imported lines byte for byte, and a second import changes nothing")
    func roundTrip() async throws {
        let cluster = try TestCluster(2, transport: "zmq")
        try cluster.configure(0, replacing: "http: {", with: "http: { limits: { body_bytes: 8192 },")
        try await cluster.startAll()
        // More than one piece of an export. The last two keys are equal in Unicode's sense.
        let keys = (1_000..<2_000).map(String.init) + ["a", #"a\u0000"#, "e\u{301}", "\u{e9}"]
        let text = #"\"\n"# + String(repeating: "x", count: 400)
        let lines = keys.enumerated().map {
            #"{"extern_id":"\#($1)","todo":"\#(text)","completed":\#($0 % 2 == 0),"created_at":"2020-01-02T03:04:05.678Z"}"#
                + "\n"
        }
        let (directory, data) = (cluster.directory, Data(lines.joined().utf8))
        try data.write(to: directory.appendingPathComponent("in.jsonl"))
        let command = "import in.jsonl --json \(cluster[0].client.urlOption)"
        #expect(try directory.command(command) == #"{"created":1004,"skipped":0}"# + "\n")
        #expect(try directory.command(command) == #"{"created":0,"skipped":1004}"# + "\n")
        try await cluster.eventually("the peer has all") { try await cluster[1].info().todo_count == keys.count }
        try directory.command("export out.jsonl \(cluster[1].client.urlOption)")
        #expect(try Data(contentsOf: directory.appendingPathComponent("out.jsonl")) == data)
        #expect(Data(try directory.command("export \(cluster[0].client.urlOption)").utf8) == data)
    }

    @Test("a node asks for large requests only while it has no peer")
    func requestSizes() async throws {
        let cluster = try TestCluster(2, transport: "udp")
        try await cluster.startAll()
        func mebibytes() async throws -> Int? {
            let body = #"{"todos":[{"extern_id":"\#(UUID())","todo":"x"}]}"#
            let answer = try await cluster[0].client.send("POST", "/admin/import", body)
            return try JSONDecoder().decode([String: Int].self, from: Data(answer.body))["max_bytes"].map { $0 >> 20 }
        }
        for _ in 0..<2 { #expect(try await mebibytes() == 1) }
        try await cluster.eventually("the peer has all") { try await cluster[1].info().todo_count == 2 }
        try cluster.stop(1)
        try await cluster.eventually("requests may be large") { try await mebibytes() == 8 }

        // Short todos reach the limit of JSON values before that of bytes.
        let lines = (0..<200_000).map { "\($0),x,1,2026-01-02T03:04:05.678Z\n" }.joined()
        try Data("extern_id,todo,completed,created_at\n\(lines)".utf8).write(
            to: cluster.directory.appendingPathComponent("in"))
        #expect(
            try cluster.directory.command("import in \(cluster[0].client.urlOption)").hasPrefix("Created 200000 todos"))
    }

    @Test("an import names the first wrong line, and writes nothing")
    func wrongLines() async throws {
        let single = try SingleNode()
        let node = try await single.run(single.http())
        let wrong = [
            "{", "[1]", #"{"extern_id":"b"}"#, #"{"extern_id":"b","todo":"x","created_at":"2026-02-30T00:00:00Z"}"#,
            String(repeating: "x", count: 200_000),
        ]
        for (index, line) in wrong.enumerated() {
            let lines = [#"{"extern_id":"\#(index)","todo":"x"}"#, "", line, #"{"extern_id":"later","todo":"x"}"#]
            try Data(("\u{feff}" + lines.joined(separator: "\r\n")).utf8).write(
                to: single.directory.appendingPathComponent("in"))
            let message = try single.directory.command("import in \(single.client.urlOption)", status: 1)
            #expect(message.hasPrefix("line 3") && message.contains("Correct this"))
            #expect(try await REST(client: single.client).info().todo_count == 0)
        }
        node.stop()
    }

    @Test("the API's list, the command's list and a spreadsheet's file are imported, and the API takes offsets")
    func otherForms() async throws {
        let single = try SingleNode()
        let node = try await single.run(single.http())
        func run(_ bytes: Data, _ options: String = "", status: Int32 = 0) throws -> String {
            try bytes.write(to: single.directory.appendingPathComponent("in"))
            return try single.directory.command("import in \(options) \(single.client.urlOption)", status: status)
        }
        let sheet = "Extern ID;Todo;Completed;Created at\r\na;Tea;1;\r\nb;Käse;WAHR;02.01.2026 03:04\r\n"
        let saved = try #require(sheet.data(using: .isoLatin1))
        let refusal = try run(saved, status: 1)
        #expect(refusal.hasPrefix("line 3: the text is not UTF-8") && refusal.contains("Nothing is changed"))
        #expect(
            try run(saved, "--encoding Windows-1252 --date-order dmy")
                == "Read times without an offset as UTC.\nCreated 2 todos, skipped 0 that existed\n")
        let body = #"{"todos":[{"extern_id":"c","todo":"Jam","created_at":"2026-01-02T04:04:05+01:00"}]}"#
        #expect(try await single.client.send("POST", "/admin/import", body).status == 200)
        let export = try single.directory.command("export \(single.client.urlOption)")
        #expect(export.contains(#""todo":"Käse","completed":true,"created_at":"2026-01-02T03:04:00.000Z""#))
        #expect(export.contains(#""todo":"Jam","completed":false,"created_at":"2026-01-02T03:04:05.000Z""#))
        let lists = [
            Data(try await single.client.send("GET", "/todos").body),
            Data(try single.directory.command("todos list --json \(single.client.urlOption)").utf8),
        ]
        for list in lists { #expect(try run(list) == "Created 0 todos, skipped 3 that existed\n") }
        node.stop()
    }
}
