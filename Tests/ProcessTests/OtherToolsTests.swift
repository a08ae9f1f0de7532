import ACSTestSupport
import Foundation
import Testing

@Suite("Files that other tools have worked on", .serialized, .timeLimit(.minutes(5)))
struct OtherToolsTests {
    private let cluster: TestCluster
    private var client: HTTPClient { cluster[0].client }
    private var file: String { cluster.members[0].database }

    init() async throws {
        cluster = try TestCluster(1, transport: "udp")
        try cluster.declare("{items: {fields: {name: string}}}")
        try await cluster.startAll()
        try #require(try await client.send("PUT", "/api/items/tea", #"{"name": "Tea"}"#).status == 201)
        try #require(try await client.create("a").status < 300)
    }

    private func shell(_ line: String) throws {
        let process = try NodeProcess(command: ["/bin/sh", "-ec", line], in: cluster.directory, log: "\(UUID()).log")
        try #require(process.waitForExit()?.status == 0, "\(line): \(process.output)")
    }

    /// Runs the commands for files on the stopped node, and then starts it.
    private func expectWhole() async throws {
        #expect(try cluster.directory.command("check \(file)").contains("1 todo, 1 record"))
        #expect(try cluster.directory.command("export --from \(file) --collection items").contains("Tea"))
        try shell("cp \(file) adopted.db")
        try cluster.directory.command("adopt adopted.db")
        try await cluster.startAll()
        #expect(try await client.get("/api/items/tea").status == 200)
        #expect(try await cluster[0].todos().map(\.extern_id) == ["a"])
    }

    @Test("a reloaded dump opens, and that of a backup is a backup")
    func dump() async throws {
        try cluster.directory.command("backup saved.db \(client.urlOption)")
        try cluster.stop(0)
        let header = "SELECT * FROM pragma_user_version, pragma_application_id"
        let before = try cluster.database(0).rows(header)
        for name in [file, "saved.db"] { try shell("sqlite3 \(name) .dump | sqlite3 new.db; mv new.db \(name)") }
        try cluster.directory.command("restore saved.db restored.db")
        try await expectWhole()
        #expect(try cluster.database(0).rows(header) == before)
    }

    @Test(
        "a file opens with the header of a tool for migrations",
        arguments: ["user_version = 1", "user_version = 4", "application_id = 77"])
    func header(pragma: String) async throws {
        try cluster.database(0).run("PRAGMA \(pragma)")
        try cluster.directory.command("backup saved.db \(client.urlOption)")
        cluster.crash(0)
        try cluster.database(0).run("PRAGMA wal_checkpoint")
        try await expectWhole()
    }

    @Test("the refusal of a version that may be a later program's names the remedy")
    func highVersion() async throws {
        try cluster.stop(0)
        try cluster.database(0).run("PRAGMA user_version = 20260102")
        #expect(try cluster.directory.command("check \(file)", status: 1).contains("PRAGMA user_version, set it to 0"))
        try cluster.database(0).run("PRAGMA user_version = 0")
        try await expectWhole()
    }

    @Test("a table that needs the functions and collations of another program is no damage")
    func foreignFunctions() async throws {
        try cluster.stop(0)
        try cluster.database(0).run(
            """
            CREATE TABLE mine (a CHECK (trim(a) <> '')); INSERT INTO mine VALUES ('x'), ('Y');
            CREATE INDEX by_function ON mine (trim(a)); CREATE INDEX by_collation ON mine (a COLLATE NOCASE);
            CREATE TABLE other (a); INSERT INTO other VALUES ('x'); CREATE INDEX by_replaced ON other (upper(a));
            PRAGMA writable_schema = ON;
            UPDATE sqlite_schema SET sql = replace(replace(replace(sql, 'trim', 'theirs'), 'NOCASE', 'theirs'), 'upper', 'lower')
              WHERE tbl_name IN ('mine', 'other');
            """)
        try await expectWhole()
        try cluster.directory.command("backup saved.db \(client.urlOption)")
        try cluster.directory.command("restore saved.db restored.db")
        // The start after a crash checks the file.
        cluster.crash(0)
        try await cluster.startAll()
        try cluster.stop(0)
        // An index that shares its pages with a table.
        try cluster.database(0).run(
            """
            PRAGMA writable_schema = ON;
            UPDATE sqlite_schema SET rootpage = (SELECT rootpage FROM sqlite_schema WHERE name = 'members')
              WHERE name = 'by_collation'
            """)
        #expect(try cluster.directory.command("check \(file)", status: 1).contains("2nd reference to page"))
    }

    @Test("the copy that the library's manual advises takes the place of a lost file")
    func vacuumInto() async throws {
        let root = URL(fileURLWithPath: #filePath).appendingPathComponent("../../..").standardized
        let manual = try String(contentsOf: root.appendingPathComponent("docs/swift.md"), encoding: .utf8)
        let advice = try #require(manual.firstMatch(of: /`(sqlite3 [^`]*FILE [^`]*)`/)?.1)
        try shell(String(advice).replacing("FILE", with: file))
        cluster.crash(0)
        try shell("rm -f \(file) \(file)-wal \(file)-shm; mv copy.db \(file)")
        try await expectWhole()
    }
}
