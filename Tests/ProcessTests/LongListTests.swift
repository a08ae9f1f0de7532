import ACSTestSupport
import Foundation
import Testing

@Suite("Long lists of records", .serialized, .timeLimit(.minutes(5)))
struct LongListTests {
    private func node(count: Int, fields: String, values: String) async throws -> TestCluster {
        let cluster = try TestCluster(1, transport: "udp")
        try cluster.configure(0, replacing: "database: {", with: "database: { query_timeout: \(Patience.seconds),")
        try cluster.declare("{items: {fields: {\(fields)}, indexes: [n]}}")
        try await cluster.startAll()
        try cluster.stop(0)
        try cluster.database(0).run(
            """
            WITH RECURSIVE numbers(n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM numbers WHERE n < \(count))
            INSERT INTO items SELECT 'id' || n, NULL, n, \(values) FROM numbers
            """)
        try await cluster.startAll()
        try await cluster.eventually("the node has taken the rows over") {
            // A read by id would take over only its own row.
            try cluster.database(0).rows("SELECT count(*) FROM acs_edits") == ["0"]
        }
        return cluster
    }

    @Test("a sorted answer has each record once and in order, while writes move records")
    func moving() async throws {
        let cluster = try await node(count: 3_000, fields: "n: integer, v: string", values: "'text'")
        let client = cluster[0].client
        let writer = Task {
            for round in 1...10_000 where !Task.isCancelled {
                let patches = (0..<20).map {
                    #"{"method": "PATCH", "url": "/api/items/id\#((round * 20 + $0) * 7_919 % 3_000 + 1)", "#
                        + #""body": {"n": \#(3_000 + round)}}"#
                }
                _ = try await client.send("POST", "/api/_batch", #"{"requests": [\#(patches.joined(separator: ","))]}"#)
            }
        }
        defer { writer.cancel() }
        for round in 0..<20 {
            let sign = round.isMultiple(of: 2) ? 1 : -1
            let records = try await client.get("/api/items?sort=\(sign < 0 ? "-" : "")n").json?.elements ?? []
            let (ids, keys) = (records.compactMap { $0["id"]?.text }, records.map { ($0["n"]?.integer ?? 0) * sign })
            let isOnce = ids.count == 3_000 && Set(ids).count == 3_000
            let isSorted = keys == keys.sorted()
            try #require(isOnce && isSorted, "\(ids.count) records, \(Set(ids).count) ids")
        }
    }

    @Test("a sort holds neither its rows nor its keys in memory")
    func measuredMemory() async throws {
        let cluster = try await node(
            count: 1_100, fields: "n: integer, k: integer, v: string", values: "-n, hex(randomblob(30000))")
        func peak() throws -> Int {
            let status = try String(contentsOfFile: "/proc/\(try cluster.process(0).pid)/status", encoding: .utf8)
            return try #require(status.firstMatch(of: /VmHWM:\s*(\d+)/).flatMap { Int($0.1) }) << 10
        }
        for query in ["sort=k&limit=1000", "sort=v&fields=n"] {
            // A new process, since the peak never falls.
            try cluster.stop(0)
            try await cluster.startAll()
            let before = try peak()
            #expect(try await cluster[0].client.get("/api/items?\(query)").status == 200)
            let growth = try peak() - before
            // The rows have 66 MB, and a page of 8 MiB is held twice.
            #expect(growth < 48 << 20, "\(query)")
        }
    }
}
