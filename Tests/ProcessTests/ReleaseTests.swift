import ACSTestSupport
import Foundation
import Testing

/// The files in `Tests/Releases` are from the executables of the releases: see `scripts/record-release`.
@Suite("What earlier releases have written and offered")
final class ReleaseTests: SingleNode {
    /// What the node of a release showed.
    private struct Expected: Decodable {
        struct Keyring: Decodable {
            var configured: String
            var names: [String]
        }

        /// The answers of a node with these declarations, by their paths.
        struct View: Decodable {
            var collections: String
            var answers: [String: String]
            /// The entries of histories and of the list of conflicts. A later release may add fields to an entry.
            var entries: [String: [[String: AnyJSON]]]?
        }

        struct Records: Decodable {
            var count: Int
            /// The `Sync-Token` of the last write.
            var token: String
            /// The first view has the declarations of the file's node. The second shows what those hide.
            var stopped: [View]
            var pending: [View]
        }

        /// A request, and the release's answer to it.
        struct Exchange: Decodable {
            var user: String?
            var token: String?
            var method: String
            var path: String
            var body: String?
            var status: Int
            var ids: [String]?
        }

        struct Teams: Decodable {
            /// Has signed the users' JWTs.
            var secret: String
            var exchanges: [Exchange]
        }

        /// A cursor of `/api/_changes`, and all that the release has listed after it.
        struct Cursor: Decodable {
            var cursor: String
            var changes: [AnyJSON]
        }

        struct Shared: Decodable {
            /// The admin token.
            var token: String
            /// The output of `declare`.
            var declarations: String
        }

        var cursors: [Cursor]?
        var shared: Shared?
        var teams: Teams?
        var records: Records?
        var todos: [Todo]
        var rows: Int
        var fingerprint: String
        var keyring: Keyring?
    }

    private static let root = URL(fileURLWithPath: #filePath).appending(path: "../../..").standardized
    private static let releases = root.appending(path: "Tests/Releases")
    static let versions = lines(of: releases.appending(path: "releases.txt")).filter { !$0.hasPrefix("#") }
        .map { String($0.prefix { $0 != " " }) }
    /// Version 0.1.0 has no backups, no keyring, and no hash key of its cluster.
    static let laterVersions = versions.filter { $0 != "0.1.0" }
    static let versionsWithRecords = laterVersions.filter { $0 != "0.2.0" }
    static let versionsWithCounters = versionsWithRecords.filter { $0 != "0.3.0" }
    static let versionsWithTeams = versionsWithCounters.filter { $0 != "0.4.0" }
    static let versionsWithCompaction = versionsWithTeams.filter { $0 != "0.5.0" }
    static let versionsWithCursors = versionsWithCompaction.filter { $0 != "0.6.0" }

    private static func lines(of file: URL) -> [String] {
        ((try? String(contentsOf: file, encoding: .utf8)) ?? "").split(separator: "\n").map(String.init)
    }

    private func expected(of version: String) throws -> Expected {
        let file = Self.releases.appending(path: "\(version)/expected.json")
        return try JSONDecoder().decode(Expected.self, from: Data(contentsOf: file))
    }

    private func copy(_ name: String, of version: String, to target: String) throws {
        let file = directory.appending(path: target)
        try FileManager.default.copyItem(at: Self.releases.appending(path: "\(version)/\(name)"), to: file)
        try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: file.path)
    }

    /// The node has the name of the one that wrote the files, since histories show it.
    private func configuration(_ collections: String, of version: String) throws -> String {
        var jwt = ""
        if let teams = try expected(of: version).teams {
            let file = directory.appending(path: "jwt.secret")
            try teams.secret.write(to: file, atomically: true, encoding: .utf8)
            try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: file.path)
            jwt = ", token: null, jwt: { secret_file: jwt.secret }"
        }
        return """
            node: { name: first, http: { host: 127.0.0.1, port: \(port)\(jwt) }, database: { path: node.db } }
            collections: \(collections)
            """
    }

    /// Starts a node that stands alone on `node.db`, and compares it with the node of the release.
    private func openWhole(_ version: String) async throws {
        let (expected, rest) = (try expected(of: version), REST(client: client))
        if let records = expected.records { try await compare(records.stopped, of: version) }
        let node = try await run(configuration(expected.records?.stopped.first?.collections ?? "{}", of: version))
        // Strings are equal in Swift even if their Unicode forms differ.
        func bytes(_ todos: [Todo]) -> [[UInt8]] {
            todos.map { Array("\($0.id) \($0.extern_id) \($0.todo) \($0.completed) \($0.created_at)".utf8) }
        }
        let todos = try await rest.todos()
        #expect(bytes(todos) == bytes(expected.todos), "\(todos)")
        let recordCount = expected.records?.count ?? 0
        #expect(try await rest.scrape()["acs_store_records"] == Double(recordCount))
        #expect(expected.rows > expected.todos.count + recordCount, "the file has tombstones")
        let info = try await rest.info()
        #expect(info.todo_count + recordCount + info.collection.tombstones == expected.rows)
        if Self.laterVersions.contains(version) { #expect(info.fingerprint == expected.fingerprint) }
        try await rest.create("deleted", "Created again")
        #expect(try await rest.update("edited", ["todo": "Third draft"]).todo == "Third draft")
        if expected.records != nil {
            let created = try await client.send("POST", "/api/things", #"{"id": "deleted"}"#)
            #expect(created.status == 201 && created.json?["text"] == .null, "\(created.text)")
            let edited = try await client.send("PATCH", "/api/things/edited", #"{"text": "Third draft"}"#)
            #expect(edited.json?["text"]?.text == "Third draft" && edited.json?["whole"]?.integer == 2)
        }
        if Self.versionsWithCounters.contains(version) { try await incrementAndUndo() }
        if Self.versionsWithTeams.contains(version) { try await checkSearchTeamsAndKeys(of: version, on: node) }
        if Self.versionsWithCompaction.contains(version) { try await changeCompacted() }
        node.stop()
        try directory.command("check node.db")
    }

    /// Repeats the requests of `scripts/releases/teams.py`.
    private func checkSearchTeamsAndKeys(of version: String, on node: NodeProcess) async throws {
        let exchanges: [Expected.Exchange] = try expected(of: version).teams?.exchanges ?? []
        #expect(!exchanges.isEmpty)
        let tokens = try renewedTokens(of: exchanges)
        for exchange in exchanges {
            let fields: [String] = exchange.token.flatMap { tokens[$0] }.map { ["Authorization: Bearer \($0)"] } ?? []
            let answer = try await client.send(exchange.method, exchange.path, exchange.body, fields: fields)
            let request = "\(exchange.method) \(exchange.path) by \(exchange.user ?? "a visitor")"
            #expect(answer.status == exchange.status, "\(request) gives \(answer.text)")
            guard let ids = exchange.ids else { continue }
            let records: [AnyJSON] = answer.json?.elements ?? []
            let shown: [String] = records.compactMap { $0["id"]?.text }
            #expect(shown == ids, "\(request)")
        }
        // A scan would give the same answers. One of these two articles is from the release, and one was just edited.
        let file: SQLiteFile = database
        try await node.eventually("the index has both articles about coffee") {
            try file.rows(#"SELECT count(*) FROM "acs_search:articles:index"('cof')"#) == ["2"]
        }
    }

    /// For each recorded JWT, one with the same user and teams that has an `exp`.
    private func renewedTokens(of exchanges: [Expected.Exchange]) throws -> [String: String] {
        struct Claims: Decodable {
            var sub: String
            var groups: [String]
        }
        try "node: { http: { jwt: { secret_file: jwt.secret } } }"
            .write(to: directory.appending(path: "jwt.yaml"), atomically: true, encoding: .utf8)
        var tokens: [String: String] = [:]
        for old in Set(exchanges.compactMap(\.token)) {
            let part = String(old.split(separator: ".")[1].map { $0 == "-" ? "+" : $0 == "_" ? "/" : $0 })
            let data = try #require(Data(base64Encoded: part + String(repeating: "=", count: (4 - part.count % 4) % 4)))
            let claims = try JSONDecoder().decode(Claims.self, from: data)
            let teams = claims.groups.map { " --claim groups=\($0)" }.joined()
            let output = try directory.command("token --config jwt.yaml --sub \(claims.sub)\(teams)")
            tokens[old] = String(try #require(output.split(separator: "\n").first { $0.hasPrefix("eyJ") }))
        }
        return tokens
    }

    /// Goes on from the writes of `scripts/releases/counters.py`.
    private func incrementAndUndo() async throws {
        let change = #"{"stock": {"$add": 5}, "tags": {"$add": ["new"], "$remove": ["black"]}}"#
        let chai = try await client.send("PATCH", "/api/products/chai", change)
        let tags: [AnyJSON] = [.text("new"), .text("spiced"), .text("日本")]
        #expect(chai.json?["stock"]?.integer == 58, "\(chai.text)")
        #expect(chai.json?["tags"]?.elements == tags, "\(chai.text)")
        let counted = try await client.send("PATCH", "/api/products/counted", #"{"stock": {"$add": 5}}"#)
        #expect(counted.json?["stock"]?.integer == 508, "\(counted.text)")
        // Another node has deleted the second record, and 0.4.0 has not noted when: see docs/upgrading.md.
        for (id, name, member) in [("chai", "to", "at"), ("withdrawn", "version", "version")] {
            let path = "/api/products/\(id)"
            let history = try await client.get("\(path)/history")
            let oldest: AnyJSON = try #require(history.json?.elements.last, "\(history.text)")
            let target: String = try #require(oldest[member]?.text)
            let undone = try await client.send("POST", "\(path)/undo", #"{"\#(name)": "\#(target)"}"#)
            #expect(undone.status == 200, "\(undone.text)")
            let shown = try await client.get(path)
            let firstTags: [AnyJSON] = [.text("new")]
            #expect(shown.json?["stock"]?.integer == 100, "\(shown.text)")
            #expect(shown.json?["tags"]?.elements == firstTags, "\(shown.text)")
        }
    }

    /// Goes on from the writes of `scripts/releases/compaction.py`.
    private func changeCompacted() async throws {
        let steps: [(id: String, change: String?, visits: Int, guests: [String])] = [
            ("north", nil, 1_667, ["ann", "bob", "eva", "日本"]),
            ("north", #"{"visits": {"$add": -7}, "guests": {"$remove": ["ann", "bob"]}}"#, 1_660, ["eva", "日本"]),
            ("north", #"{"guests": {"$add": ["ann", "passer-1"]}}"#, 1_660, ["ann", "eva", "passer-1", "日本"]),
            ("north", #"{"visits": 5, "guests": ["eva", "zoe"]}"#, 5, ["eva", "zoe"]),
            ("north", #"{"visits": {"$add": 1}}"#, 6, ["eva", "zoe"]),
            ("recounted", nil, 53, ["ann", "dan"]),
            ("recounted", #"{"visits": {"$add": 7}, "guests": {"$remove": ["ann"]}}"#, 60, ["dan"]),
        ]
        for step in steps {
            let answer = try await client.send(
                step.change == nil ? "GET" : "PATCH", "/api/shops/\(step.id)", step.change)
            let guests: [AnyJSON] = step.guests.map { .text($0) }
            #expect(answer.json?["visits"]?.integer == step.visits, "\(step) gives \(answer.text)")
            #expect(answer.json?["guests"]?.elements == guests, "\(step) gives \(answer.text)")
        }
    }

    /// Starts a node on `node.db` for each view, and compares its records byte by byte, and its entries by field.
    /// `takesEdits`: this node writes the latest versions of `chai` and `counted` itself. Their names depend on the
    /// process's random share, and on what this release writes with an assignment.
    private func compare(_ views: [Expected.View], of version: String, takesEdits: Bool = false) async throws {
        #expect(views.count == 2)
        for view in views {
            let node = try await run(configuration(view.collections, of: version))
            for (path, text) in view.answers {
                let answer = try await client.get(path)
                let isEqual = answer.body == Array(text.utf8)
                #expect(isEqual, "\(path) gives \(answer.text), and gave \(text)")
            }
            for (path, entries) in view.entries ?? [:] {
                let answer = try await client.get(path)
                let shown: [AnyJSON] = answer.json?.elements ?? []
                #expect(answer.status == 200 && shown.count == entries.count, "\(path) gives \(answer.text)")
                for (index, (present, recorded)) in zip(shown, entries).enumerated() {
                    let isNew: Bool =
                        takesEdits && index == 0 && ["/chai/", "/counted/"].contains { path.contains($0) }
                    let released: [String: AnyJSON] = recorded.filter { !isNew || $0.key != "version" }
                    let known: [String: AnyJSON] = present.members.filter { released.keys.contains($0.key) }
                    #expect(known == released, "\(path)")
                }
            }
            node.stop()
        }
    }

    @Test("the executable has every documented route, flag, setting and metric of the last release")
    func interface() throws {
        let command = [Self.root.appending(path: "scripts/list-interface").path, NodeProcess.executable.path]
        let script = try NodeProcess(command: command, in: directory, log: "interface.txt")
        try #require(script.waitForExit(seconds: 300)?.status == 0, "\(script.output)")
        let present = Set(Self.lines(of: script.logFile))
        #expect(Self.versions.starts(with: ["0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0"]))
        let version = try #require(Self.versions.last)
        let released = Self.lines(of: Self.releases.appending(path: "\(version)/interface.txt"))
        #expect(Set(released.map { $0.prefix { $0 != " " } }) == ["command", "flag", "metric", "route", "setting"])
        // A status has a series only after an answer with it.
        let gone = released.filter { !present.contains($0) && !$0.hasPrefix("metric http_requests_total by status ") }
        #expect(gone == [])
    }

    @Test("the database of a stopped node opens whole", arguments: versions)
    func stoppedDatabase(version: String) async throws {
        try copy("stopped.db", of: version, to: "node.db")
        try await openWhole(version)
    }

    @Test("the database of a killed node opens whole, with its log", arguments: versions)
    func killedDatabase(version: String) async throws {
        for suffix in ["", "-wal"] { try copy("killed.db\(suffix)", of: version, to: "node.db\(suffix)") }
        try await openWhole(version)
    }

    @Test(
        "writes by SQL to a stopped node's file count, and an expired record stays away", arguments: versionsWithRecords
    )
    func pendingWrites(version: String) async throws {
        try copy("pending.db", of: version, to: "node.db")
        try await compare(try #require(try expected(of: version).records).pending, of: version, takesEdits: true)
        try directory.command("check node.db")
    }

    @Test(
        "each database has format 9, with compacted sets and counters", arguments: versionsWithCompaction,
        [["stopped.db"], ["killed.db", "killed.db-wal"], ["pending.db"], ["backup.db"]])
    func compactedFiles(version: String, files: [String]) throws {
        for (name, target) in zip(files, ["node.db", "node.db-wal"]) { try copy(name, of: version, to: target) }
        #expect(try database.rows("PRAGMA user_version") == ["9"])
        func count(naming entry: String) throws -> [String] {
            try database.rows("SELECT count(*) FROM acs_records WHERE instr(bytes, CAST('\(entry)' AS BLOB))")
        }
        // These begin the names of a cut and of a sum: see `EntryNote`.
        #expect(try count(naming: "~guests-") == ["2"])
        #expect(try count(naming: "~visits+") == ["2"])
        #expect(try count(naming: "passer-") == ["0"])
    }

    @Test("a node takes the token that it gave before its upgrade", arguments: versionsWithRecords)
    func token(version: String) async throws {
        let records = try #require(try expected(of: version).records)
        try copy("stopped.db", of: version, to: "node.db")
        let node = try await run(configuration(records.stopped[0].collections, of: version))
        let answer = try await client.get("/api/things/plain", ["Sync-Token: \(records.token)"])
        #expect(answer.status == 200, "\(answer.text)")
        node.stop()
    }

    /// All changes of the products after a cursor, and the cursor at their end.
    private func changes(after cursor: String) async throws -> (changes: [AnyJSON], cursor: String) {
        let page = try await client.get("/api/_changes?collection=products&after=\(cursor)")
        try #require(page.status == 200, "\(page.text)")
        let listed: [AnyJSON] = page.json?["changes"]?.elements ?? []
        let next: String = try #require(page.json?["cursor"]?.text)
        guard page.text.contains(#""more":true"#) else { return (listed, next) }
        let rest = try await changes(after: next)
        return (listed + rest.changes, rest.cursor)
    }

    @Test(
        "a cursor of changes from before the upgrade gives the later changes", arguments: versionsWithCursors,
        [["stopped.db"], ["killed.db", "killed.db-wal"]])
    func cursors(version: String, files: [String]) async throws {
        let expected = try expected(of: version)
        let cursors = try #require(expected.cursors)
        for (name, target) in zip(files, ["node.db", "node.db-wal"]) { try copy(name, of: version, to: target) }
        let node = try await run(configuration(try #require(expected.records).stopped[0].collections, of: version))
        var ends: [String] = []
        for recorded in cursors {
            let found = try await changes(after: recorded.cursor)
            #expect(found.changes == recorded.changes)
            ends.append(found.cursor)
        }
        #expect(ends.count == 2)
        #expect(try await client.send("DELETE", "/api/products/counted").status == 204)
        for cursor in cursors.map(\.cursor) + ends {
            let last = try await changes(after: cursor).changes.last { $0["id"]?.text == "counted" }
            #expect(last?["record"] == .null, "after \(cursor)")
        }
        for cursor in ends { #expect(try await changes(after: cursor).changes.count == 1) }
        node.stop()
    }

    /// Goes on from `scripts/releases/shared.py`.
    @Test("a node follows the declarations that a release has shared", arguments: versionsWithCursors)
    func sharedDeclarations(version: String) async throws {
        let shared = try #require(try expected(of: version).shared)
        try copy("shared.db", of: version, to: "node.db")
        let tokens = directory.appending(path: "admin.tokens")
        try shared.token.write(to: tokens, atomically: true, encoding: .utf8)
        try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: tokens.path)
        let node = try await run(
            """
            node:
              name: follower
              http: { host: 127.0.0.1, port: \(port), admin_tokens_file: admin.tokens }
              transport: { bind_addr: "127.0.0.1:0" }
              database: { path: node.db }
            cluster: { seeds: [], declarations: shared, join_timeout: 0.1 }
            """)
        let target = "\(client.urlOption) --token-file admin.tokens"
        #expect(try directory.command("declare \(target)").contains(shared.declarations))
        let read = try await client.send("PATCH", "/api/notices/first", #"{"reads": {"$add": 1}}"#)
        #expect(read.json?["text"]?.text == "Closed on Monday", "\(read.text)")
        #expect(try await client.get("/api/totals/all").json?["reads"]?.integer == 8)
        #expect(try await client.get("/api/salaries").status == 403)

        let later = "collections: { notices: { fields: { text: string, reads: counter, place: string } } }"
        try later.write(to: directory.appending(path: "later.yaml"), atomically: true, encoding: .utf8)
        try directory.command("apply later.yaml --yes \(target)")
        let placed = try await client.send("PATCH", "/api/notices/first", #"{"place": "door"}"#)
        #expect(placed.json?["place"]?.text == "door" && placed.json?["reads"]?.integer == 8, "\(placed.text)")
        node.stop()
    }

    @Test("a backup is verified and restored whole", arguments: laterVersions)
    func backup(version: String) async throws {
        try copy("backup.db", of: version, to: "backup.db")
        // From 0.3.0 on, the node that made it had a stopped peer.
        let status: Int32 = version == "0.2.0" ? 0 : 3
        #expect(try directory.command("verify backup.db", status: status).contains(expected(of: version).fingerprint))
        try directory.command("restore backup.db node.db", status: status)
        try await openWhole(version)
    }

    @Test("a keyring file overrides the configured key", arguments: laterVersions)
    func keyring(version: String) async throws {
        let keyring = try #require(try expected(of: version).keyring)
        try copy("stopped.db.keyring", of: version, to: "node.db.keyring")
        let node = try await run(
            """
            node:
              { http: { host: 127.0.0.1, port: \(port) }, transport: { bind_addr: "127.0.0.1:0" }, database: { path: node.db } }
            cluster: { seeds: [], encrypt_key: "\(keyring.configured)" }
            """)
        struct Report: Decodable {
            struct Member: Decodable { var keys: [String] }
            var members: [Member]
        }
        let output = try directory.command("keys list --json \(client.urlOption)")
        #expect(keyring.names.count == 2)
        #expect(try JSONDecoder().decode(Report.self, from: Data(output.utf8)).members.map(\.keys) == [keyring.names])
        node.stop()
    }

    @Test("bench store takes the flags of 0.1.0, and measures")
    func benchStore() throws {
        try directory.command(
            "bench store --quick --only merges,opening --rows 1000 --seconds 0.01 --directory . --json a.json")
        struct Report: Decodable {
            struct Table: Decodable {
                struct Row: Decodable {
                    var name: String
                    var figures: [Double?]
                }
                var title: String
                var rows: [Row]
            }
            var benchmark: String
            var tables: [Table]
        }
        let report = try JSONDecoder().decode(Report.self, from: Data(contentsOf: directory.appending(path: "a.json")))
        #expect(report.benchmark == "store" && report.tables.map(\.title) == ["1000 todos"])
        let rate = report.tables.first?.rows.first { $0.name == "full sync: rows/s" }?.figures.first
        #expect((rate ?? 0) ?? 0 > 0)
        for wrong in ["--only writes", "--only creates,", "--rows 999", "--seconds 0"] {
            let flag = wrong.prefix { $0 != " " }
            #expect(try directory.command("bench store \(wrong)", status: 2).contains("Error: \(flag)"))
        }
    }
}
