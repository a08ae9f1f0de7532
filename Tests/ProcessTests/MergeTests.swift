import ACSRuntime
import Foundation
import Testing

@Suite("Concurrent writes across a cut", .serialized, .timeLimit(.minutes(5)), .needsNamespaces)
struct MergeTests {
    /// One row of the manual's table. Requests are lines of a transcript, in which `@` is the path of the row's record.
    private struct Row {
        /// The record before the cut; `nil`: there is none.
        var before: String? = #"{"name": "Tea", "price": 350, "stock": 100}"#
        var a: String
        var b: String
        /// The answer to a read.
        var shown: String
        var conflicts = "[]"
    }

    private static let rows: [String: Row] = [
        "A sets `price`; B sets `name` | both values": Row(
            a: #"PATCH @ {"price": 400}"#, b: #"PATCH @ {"name": "Mate"}"#,
            shown: #"200 {"name": "Mate", "price": 400}"#),
        "A sets `price` to 400; B sets it to 450 | 450, and 400 as a conflict": Row(
            a: #"PATCH @ {"price": 400}"#, b: #"PATCH @ {"price": 450}"#, shown: #"200 {"price": 450}"#,
            conflicts: #"[{"field": "price", "lost": 400, "kept": 450, "origin": "node-1"}]"#),
        "`price` is 350. A sets it to 400; B sends 350 again by `PATCH` | 350, and 400 as a conflict": Row(
            a: #"PATCH @ {"price": 400}"#, b: #"PATCH @ {"price": 350}"#, shown: #"200 {"price": 350}"#,
            conflicts: #"[{"field": "price", "lost": 400, "kept": 350, "origin": "node-1"}]"#),
        "The same, but B sends its whole record by `PUT` | 400, since a `PUT` leaves equal values alone": Row(
            a: #"PATCH @ {"price": 400}"#, b: #"PUT @ {"name": "Mate", "price": 350, "stock": 100}"#,
            shown: #"200 {"name": "Mate", "price": 400}"#),
        "A adds -5 to `stock` and then sets it to 90; B sets it to 90 too | 90": Row(
            a: #"PATCH @ {"stock": {"$add": -5}}"# + "\n" + #"PATCH @ {"stock": 90}"#, b: #"PATCH @ {"stock": 90}"#,
            shown: #"200 {"stock": 90}"#),
        "A deletes the record; B sets `price` | no record, and B's price as a conflict": Row(
            a: "DELETE @", b: #"PATCH @ {"price": 450}"#, shown: "404",
            conflicts: #"[{"field": "price", "lost": 450, "kept": null, "origin": "node-2"}]"#),
        "A deletes the record and creates it again; B sets `price` | A's new record, and B's price as a conflict": Row(
            a: "DELETE @\n" + #"PUT @ {"name": "New"}"#, b: #"PATCH @ {"price": 450}"#,
            shown: #"200 {"name": "New", "price": null, "stock": 0}"#,
            conflicts: #"[{"field": "price", "lost": 450, "kept": null, "origin": "node-2"}]"#),
        "A creates the id with `name` and `price`; B creates it with another `name` | "
            + "one record with A's price and B's name, and A's name as a conflict": Row(
                before: nil, a: #"PUT @ {"name": "Tea", "price": 400} -> 201"#, b: #"PUT @ {"name": "Mate"} -> 201"#,
                shown: #"200 {"name": "Mate", "price": 400}"#,
                conflicts: #"[{"field": "name", "lost": "Tea", "kept": "Mate", "origin": "node-1"}]"#),
        "A creates the id with `status: draft`; B creates it with the default, `live` | `draft`": Row(
            before: nil, a: #"PUT @ {"name": "Tea", "status": "draft"} -> 201"#,
            b: #"PUT @ {"name": "Tea"} -> 201 {"status": "live"}"#, shown: #"200 {"status": "draft"}"#),
        "`stock` is 100. A adds -20; B adds -30 | 50": Row(
            a: #"PATCH @ {"stock": {"$add": -20}}"#, b: #"PATCH @ {"stock": {"$add": -30}} -> 200 {"stock": 70}"#,
            shown: #"200 {"stock": 50}"#),
        "`stock` is 1, with `minimum: 0`. A adds -1; B adds -1 | -1": Row(
            before: #"{"name": "Tea", "stock": 1}"#, a: #"PATCH @ {"stock": {"$add": -1}}"#,
            b: #"PATCH @ {"stock": {"$add": -1}}"#, shown: #"200 {"stock": -1}"#),
        "A adds -2 to `stock`; B sets it to 100 | 98, and 100 as a conflict": Row(
            before: #"{"name": "Tea", "stock": 7}"#, a: #"PATCH @ {"stock": {"$add": -2}}"#,
            b: #"PATCH @ {"stock": 100}"#, shown: #"200 {"stock": 98}"#,
            conflicts: #"[{"field": "stock", "lost": 100, "kept": 98, "origin": "node-2"}]"#),
        "A adds 1 to `stock`; B deletes the record and creates it again with `stock: 5` | "
            + "5, and A's stock as a conflict": Row(
                a: #"PATCH @ {"stock": {"$add": 1}}"#, b: "DELETE @\n" + #"PUT @ {"name": "Tea", "stock": 5}"#,
                shown: #"200 {"stock": 5}"#,
                // `kept` is null if the delete arrives before the create, and else 5.
                conflicts: #"[{"field": "stock", "lost": 101, "origin": "node-1"}]"#),
        "A adds `green` to `tags`; B adds `loose` | both elements": Row(
            a: #"PATCH @ {"tags": {"$add": ["green"]}}"#, b: #"PATCH @ {"tags": {"$add": ["loose"]}}"#,
            shown: #"200 {"tags": ["green", "loose"]}"#),
        "A adds `green` to `tags`; B removes it | no `green`, and A's tags as a conflict": Row(
            a: #"PATCH @ {"tags": {"$add": ["green"]}}"#, b: #"PATCH @ {"tags": {"$remove": ["green"]}}"#,
            shown: #"200 {"tags": []}"#,
            conflicts: #"[{"field": "tags", "lost": ["green"], "kept": [], "origin": "node-1"}]"#),
    ]

    private func text(of path: String) throws -> String {
        try String(contentsOf: Procedure.repository.appendingPathComponent(path), encoding: .utf8)
    }

    /// Three nodes with the shipped collection.
    private func start(_ transport: String, in network: TestNetwork) async throws -> TestCluster {
        let cluster = try TestCluster(3, transport: transport, joinTimeout: 1, network: network)
        let collections = try text(of: "configs/collections.yaml")
        for index in 0..<3 { try cluster.configure(index, replacing: "cluster:", with: "\(collections)\ncluster:") }
        try await cluster.startAll()
        return cluster
    }

    @Test("each row of the table in docs/concurrent-writes.md holds on every node", arguments: Transports.all)
    func table(transport: String) async throws {
        let lines = try text(of: "docs/concurrent-writes.md").components(separatedBy: "\n")
            .drop { !$0.hasPrefix("| two things happen at once |") }.dropFirst(2).prefix { $0.hasPrefix("|") }
        try #require(lines.count == Self.rows.count)
        let rows: [(id: String, row: Row)] = try lines.enumerated().map { number, line in
            let row = Self.rows[String(line.dropFirst(2).dropLast(2))]
            return ("row-\(number + 1)", try #require(row, "no case for \(line)"))
        }
        let network = try TestNetwork(3)
        let cluster = try await start(transport, in: network)
        func run(on index: Int, _ transcript: (Row) -> String) async throws {
            for (id, row) in rows {
                let lines = transcript(row).replacing("@", with: "/api/products/\(id)").replacing("ID", with: id)
                try await cluster[index].client.expect(lines)
            }
        }
        try await run(on: 0) { $0.before.map { "PUT @ \($0)" } ?? "" }
        try await cluster.converged()

        try network.cut([0, 1, 2])
        try await run(on: 0, \.a)
        try await run(on: 1, \.b)
        try network.heal()
        try await cluster.settled()
        for index in 0..<3 {
            try await run(on: index) { "GET @ -> \($0.shown)\nGET /api/_conflicts?id=ID -> 200 \($0.conflicts)" }
        }
    }

    private struct Tally {
        var acknowledged = [0, 0, 0]
        /// Sent, and neither acknowledged nor refused.
        var unanswered = 0
        var isOver = false
    }

    /// Sends one increment and a batch of nine in turn.
    private static func increment(on index: Int, by client: HTTPClient, _ tally: LockedBox<Tally>) async {
        let body = #"{"stock": {"$add": 1}}"#
        let nine = Array(repeating: #"{"method": "PATCH", "url": "/api/products/tea", "body": \#(body)}"#, count: 9)
        let batch = #"{"requests": [\#(nine.joined(separator: ","))]}"#
        for turn in 0..<100_000 {
            guard !tally.value.isOver else { return }
            let (count, method, path, text) =
                turn % 2 == 0 ? (1, "PATCH", "/api/products/tea", body) : (9, "POST", "/api/_batch", batch)
            do {
                let answer = try await client.send(method, path, text)
                if answer.status == 200 {
                    tally.update { $0.acknowledged[index] += count }
                    continue
                }
                #expect(answer.status == 503, "\(answer.text)")
                // A node whose disk hangs cannot tell whether the write will take place.
                if answer.text.contains("cannot read or write its disk") { tally.update { $0.unanswered += count } }
            } catch HTTPClient.Failed.notConnected {
            } catch {
                tally.update { $0.unanswered += count }
            }
            try? await Task.sleep(for: .milliseconds(20))
        }
    }

    @Test("6,000 increments of one record under cuts and kills give one sum", arguments: Transports.all)
    func increments(transport: String) async throws {
        let network = try TestNetwork(3)
        let cluster = try await start(transport, in: network)
        try await cluster[0].client.expect(#"PUT /api/products/tea {"name": "Tea"}"#)
        try await cluster.converged()
        let tally = LockedBox(Tally())
        let writers = (0..<6).map { number in
            Task { [client = cluster[number % 3].client] in await Self.increment(on: number % 3, by: client, tally) }
        }
        defer { tally.update { $0.isOver = true } }
        func kill(_ index: Int) throws {
            cluster.crash(index)
            try cluster.start(index)
        }
        // The first kill leaves a node without peers, which then cannot prove that its share is the latest.
        let faults: [() throws -> Void] = [
            {}, { try network.cut([0, 1, 2]) }, { try kill(0) }, { try network.heal() }, { try kill(1) },
            { try network.cut([0, 2]) }, { try kill(2) }, { try network.heal() },
        ]
        for fault in faults {
            try fault()
            let goals = tally.value.acknowledged.map { $0 + 6_000 / (3 * faults.count) }
            try await cluster.eventually("each node takes increments") {
                zip(tally.value.acknowledged, goals).allSatisfy { $0 >= $1 }
            }
        }
        tally.update { $0.isOver = true }
        for writer in writers { await writer.value }
        try await cluster.converged()

        let acknowledged = tally.value.acknowledged.reduce(0, +)
        let sums = try await (0..<3).asyncMap {
            try await cluster[$0].client.get("/api/products/tea").json?["stock"]?.integer
        }
        let sent = acknowledged + tally.value.unanswered
        print("\(transport): \(acknowledged) acknowledged, \(sent) sent, sums \(sums.map { $0 ?? 0 })")
        #expect(acknowledged >= 6_000 && Set(sums).count == 1, "\(sums)")
        #expect((acknowledged...sent).contains(sums[0] ?? 0), "\(sums) \(tally.value)")
        try await cluster[1].client.expect("GET /api/_conflicts -> 200 []")
    }
}
