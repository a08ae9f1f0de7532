import ACSReplicatedData
@testable import ACSStore
import ACSTestSupport
import Testing

@Suite("A store beside other programs", .timeLimit(.minutes(5)))
struct OtherProgramsTests {
    @Test(
        "The tables tell the version of a file whose header was cleared",
        arguments: [(toVersionOne, 1), (toVersionThree, 3), (toVersionFour, 3), (toVersionFive, 5)])
    func version(sql: String, version: Int) async throws {
        let directory = try TemporaryDirectory()
        let store = try Store.open(.test(directory.file()))
        _ = try await store.created("a")
        await store.close()
        try OtherProgram(directory.file()).run(sql + "PRAGMA user_version = 0; PRAGMA application_id = 0")
        let found = try Schema.version(of: Connection(path: directory.file(), mode: .readOnly), path: "")
        #expect(found == Int32(version))
        let opened = try Store.open(.test(directory.file()))
        #expect(opened.todoCount == 1)
        await opened.close()
    }

    @Test("A file that cannot be vacuumed without the function of another program keeps its free pages")
    func shrink() async throws {
        let shop = try Shop()
        try await shop.restart(
            sql: """
                CREATE TABLE mine (a); CREATE INDEX theirs ON mine (abs(a));
                CREATE TABLE large AS SELECT zeroblob(4000000); DROP TABLE large; PRAGMA writable_schema = ON;
                UPDATE sqlite_schema SET sql = replace(sql, 'abs', 'their_function') WHERE name = 'theirs'
                """)
        #expect(try await shop.store.shrink(isRepeated: false))
        #expect(try shop.rows("SELECT freelist_count > 900 FROM pragma_freelist_count") == ["1"])
    }

    @Test("A store leaves the directory of temporary files to its program")
    func temporaryDirectory() async throws {
        await #expect(processExitsWith: .success) {
            let directory = try TemporaryDirectory()
            let other = try OtherProgram(directory.file("other.db"))
            SQLiteProcess.keepTemporaryFiles(beside: directory.file("other.db"))
            let before = try other.rows("PRAGMA temp_store_directory")
            await (try Shop()).store.close()
            let after = try other.rows("PRAGMA temp_store_directory")
            #expect(before.count == 1 && after == before)
        }
    }
}
