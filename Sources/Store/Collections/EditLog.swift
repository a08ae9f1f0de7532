internal import ACSReplication

/// The table `acs_edits`, in which triggers note the rows of collections that other programs have written, and the times of
/// these writes. For the writer's thread, within its transaction.
///
/// Between two parts the first entry is blank: its collection is empty. That mark survives a dump, and older releases skip it.
/// Tools keep the order of rowids but not their values, so no rowid is remembered beyond a transaction.
final class EditLog {
    /// One note. An update makes two.
    struct Entry {
        let number: Int64
        let collection: String
        /// `nil`: the id is not UTF-8.
        let id: String?
    }

    /// The oldest entries: some tens of milliseconds of work.
    static let nextPart: String = "SELECT rowid, collection, record_id FROM acs_edits ORDER BY rowid LIMIT 1024"
    /// Has a row if a write to the collection ?1 and the id ?2 waits to be taken over.
    static let ofRow: String = "SELECT 1 FROM acs_times WHERE collection = ?1 AND record_id = ?2"

    private let part: Statement
    private let delete: Statement
    private let insertBlank: Statement
    private let extent: Statement
    private let times: EditTimes
    private let findTimes: Statement
    private let deleteTimes: Statement
    private let clearTimes: Statement
    private let span: Statement

    init(on connection: borrowing Connection) throws(StoreError) {
        part = try Statement(Self.nextPart, on: connection)
        delete = try Statement("DELETE FROM acs_edits WHERE rowid <= ?1", on: connection)
        insertBlank = try Statement(
            "INSERT INTO acs_edits (rowid, collection, record_id) VALUES (?1, '', '')", on: connection)
        extent = try Statement(
            "SELECT (SELECT max(rowid) FROM acs_edits) - (SELECT min(rowid) FROM acs_edits) + 1", on: connection)
        times = try EditTimes(on: connection)
        findTimes = try Statement(Self.ofRow, on: connection)
        deleteTimes = try Statement("DELETE FROM acs_times WHERE collection = ?1 AND record_id = ?2", on: connection)
        clearTimes = try Statement(
            "DELETE FROM acs_times WHERE collection IN (SELECT name FROM acs_tables)", on: connection)
        span = try Statement(
            "SELECT (SELECT max(rowid) FROM acs_times) - (SELECT min(rowid) FROM acs_times)", on: connection)
    }

    /// Whether a node has stopped in the middle of the edits. Release 0.5.0 left no blank entry, only a gap.
    static func isPartlyTaken(_ connection: borrowing Connection) -> Bool {
        (try? connection.integer("SELECT collection = '' OR rowid > 1 FROM acs_edits ORDER BY rowid LIMIT 1")) == 1
    }

    /// Whether an update of a counter waits. Each node that takes it over adds the difference.
    static func hasIncrements(_ connection: borrowing Connection) throws(StoreError) -> Bool {
        for name in try connection.texts("SELECT name FROM acs_tables") {
            let fields: [CollectionLayout.Column] = try connection.layout(of: name)?.fields ?? []
            for (place, field) in fields.enumerated() where field.kind == .counter {
                let select = try Statement(
                    "SELECT 1 FROM acs_times WHERE collection = ?1 AND what GLOB '[01]*' AND substr(what, ?2, 1) = '1'",
                    on: connection)
                if try select.run(name, Int64(place + 1)) { return true }
            }
        }
        return false
    }

    func isEmpty() throws(StoreError) -> Bool { try !part.run() }

    /// About the number of writes that wait. It is 0 only if none does.
    func count() throws(StoreError) -> Int {
        guard try !isEmpty() else { return 0 }
        defer { span.reset() }
        return try span.step() ? Int(Int32(clamping: span.integer(0))) + 1 : 1
    }

    /// At least the number of entries, without a scan.
    func length() throws(StoreError) -> Int {
        defer { extent.reset() }
        return try extent.step() ? Int(Int32(clamping: extent.integer(0))) : 0
    }

    /// See `nextPart`.
    func oldest() throws(StoreError) -> [Entry] {
        defer { part.reset() }
        var entries: [Entry] = []
        while try part.step() {
            entries.append(Entry(number: part.integer(0), collection: part.text(1), id: part.validText(2)))
        }
        return entries
    }

    func has(_ id: String, in collection: String) throws(StoreError) -> Bool { try findTimes.run(collection, id) }

    /// Removes the times of a row's writes. Its entries stay, and will find a row that equals its record.
    func takeTimes(of id: String, in collection: String) throws(StoreError) -> EditTimes.Times {
        let found: EditTimes.Times = try times.times(in: collection, key: id)
        try deleteTimes.run(collection, id)
        return found
    }

    func remove(through entry: Entry?) throws(StoreError) {
        if let entry { try delete.run(entry.number) }
        if try isEmpty() { try clearTimes.run() } else if let entry { try insertBlank.run(entry.number) }
    }
}
