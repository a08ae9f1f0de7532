import Foundation
import Testing

@Suite("Export and import", .serialized, .timeLimit(.minutes(2)))
struct ExportTests {
    @Test(
        "another node exports the imported lines byte for byte, and a second import changes nothing",
        arguments: Transports.all)
    func roundTrip(transport: String) async throws {
        let cluster = try TestCluster(2, transport: transport)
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

    @Test("an import stops at the first wrong line, and names it")
    func wrongLines() async throws {
        let single = try SingleNode()
        let node = try await single.run(single.http())
        let wrong = [
            "{", "[]", #"{"extern_id":"b"}"#, #"{"extern_id":"b","todo":"x","created_at":"2026-02-30T00:00:00Z"}"#,
            String(repeating: "x", count: 200_000),
        ]
        for (index, line) in wrong.enumerated() {
            let lines = [#"{"extern_id":"\#(index)","todo":"x"}"#, "", line, #"{"extern_id":"later","todo":"x"}"#]
            try Data(("\u{feff}" + lines.joined(separator: "\r\n")).utf8).write(
                to: single.directory.appendingPathComponent("in"))
            #expect(try single.directory.command("import in \(single.client.urlOption)", status: 1).hasPrefix("line 3"))
            #expect(try await REST(client: single.client).info().todo_count == index + 1)
        }
        node.stop()
    }
}
