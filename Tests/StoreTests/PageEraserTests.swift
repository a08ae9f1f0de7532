@testable import ACSStore
import Foundation
import Testing

@Suite("Erasing the unused bytes of a backup")
struct PageEraserTests {
    private static let contents = "SELECT rowid, text FROM plain UNION ALL SELECT 0, text FROM keyed"
    private let directory: TemporaryDirectory
    private var path: String { directory.file() }

    init() throws { directory = try TemporaryDirectory() }

    /// Deletes short and long texts from all kinds of pages.
    private func fill(_ settings: String = "") throws {
        try OtherProgram(path).run(
            """
            \(settings); PRAGMA secure_delete = OFF; PRAGMA synchronous = OFF;
            CREATE TABLE plain (text); CREATE INDEX ordered ON plain (text);
            CREATE TABLE keyed (text PRIMARY KEY) WITHOUT ROWID;
            WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 200)
            INSERT INTO plain (rowid, text) SELECT i - 9,
              i || replace(hex(zeroblob(iif(i % 5, i % 40, i * 7) + 1)), '00', iif(i % 3, 'secret', 'public')) FROM n;
            INSERT INTO keyed SELECT text FROM plain UNION SELECT 0;
            DELETE FROM plain WHERE text LIKE '%secret'; DELETE FROM keyed WHERE text LIKE '%secret'
            """)
    }

    private func bytes() throws -> Data { try Data(contentsOf: URL(fileURLWithPath: path)) }

    private func has(_ text: String) throws -> Bool { try bytes().range(of: Data(text.utf8)) != nil }

    private func erase() throws {
        var eraser = try PageEraser(Connection(path: path, mode: .readOnly))
        try eraser.erase(BackupFile(path)) { false }
    }

    @Test(
        "Deleted texts go, and all rows stay",
        arguments: ["", "PRAGMA page_size = 512", "PRAGMA page_size = 65536", "PRAGMA auto_vacuum = INCREMENTAL"])
    func erased(settings: String) throws {
        try fill(settings)
        let rows = try OtherProgram(path).rows(Self.contents)
        try #require(try has("secret"))
        try erase()
        #expect(try !has("secret"))
        #expect(try OtherProgram(path).rows(Self.contents) == rows)
        #expect(try OtherProgram(path).rows("PRAGMA integrity_check") == ["ok"])
    }

    @Test("Pages that belong to nothing are erased")
    func lostPages() throws {
        try fill()
        try OtherProgram(path).run("PRAGMA writable_schema = ON; DELETE FROM sqlite_schema")
        try #require(try has("public"))
        try erase()
        #expect(try !has("public"))
    }

    @Test("The rows below a damaged page stay", arguments: [0, 4, 11])
    func damaged(offset: Int) throws {
        try fill()
        let rows = try OtherProgram(path).rows(Self.contents)
        // The kind, the number of cells and the last child of the first table's root.
        let file = try BackupFile(path)
        let sound = try file.read(1, at: 4_096 + offset)
        try file.overwrite([0], at: 4_096 + offset)
        try erase()
        try file.overwrite(sound, at: 4_096 + offset)
        #expect(try OtherProgram(path).rows(Self.contents) == rows)
    }
}
