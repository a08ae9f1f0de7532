import Testing

@Suite("The layers of the store")
struct StoreLayerTests {
    private func words(_ line: Sources.Line) -> [String] {
        line.code.split { !$0.isLetter && !$0.isNumber && $0 != "_" }.map(String.init)
    }

    @Test("Only the tables, the migrations, and the code for files and writes of other programs have SQL of todos")
    func sql() throws {
        let owners = [
            "Tables/RowTables", "Todos/TodoTable", "Tables/RowColumns", "Tables/Schema", "Opening/Seed",
            "Tables/ChangeLog",
            "Repair/ChangedRows", "Collections/RecordTable", "Collections/RescuedRecords",
        ]
        let tables = ["todos", "stamps", "tombstones", "removals", "rescued"]
        let columns = ["extern_id", "created_at", "presence_time", "text_time", "completed_time"]
        for line in try Sources.lines(of: "Store") where !owners.contains(where: { line.file.hasPrefix("Store/" + $0) })
        {
            let words = words(line)
            let namesTable = zip(words, words.dropFirst()).contains {
                ["FROM", "INTO", "UPDATE", "JOIN"].contains($0) && tables.contains($1)
            }
            let isSQL = words.contains { ["SELECT", "WHERE", "AND", "SET", "BY"].contains($0) }
            #expect(!namesTable && !(isSQL && words.contains(where: columns.contains)), "\(line)")
        }
    }

    @Test("The tree knows no todo and no column")
    func tree() throws {
        let lines = try Sources.lines(of: "Store").filter { $0.file.hasPrefix("Store/Tree/") }
        #expect(!lines.isEmpty)
        let names = [
            "Row", "Register", "Presence", "Todo", "StoredRow", "StoredTodo", "storedRow", "todoRow", "tombstoneRow",
        ]
        for line in lines { #expect(!words(line).contains(where: names.contains), "\(line)") }
    }

    @Test("Only the scanner and TodoTable judge a row by its checksum")
    func scanner() throws {
        let files = try Sources.lines(of: "Store").filter { $0.code.contains(".finding(") }.map(\.file)
        #expect(Set(files) == ["Store/Tables/RowScanner.swift", "Store/Todos/TodoTable.swift"])
    }
}
