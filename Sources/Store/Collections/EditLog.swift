internal import ACSReplicatedData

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
        part = try Statement(Self.nextPart(of: nil), on: connection)
        delete = try Statement(
            "DELETE FROM acs_edits WHERE rowid <= ?1 AND (?2 ISNULL OR collection IN (?2, ''))", on: connection)
        insertBlank = try Statement(
            "INSERT INTO acs_edits (rowid, collection, record_id) SELECT min(rowid) - 1, '', '' FROM acs_edits",
            on: connection)
        extent = try Statement(
            "SELECT (SELECT min(rowid) FROM acs_edits), (SELECT max(rowid) + 1 FROM acs_edits)", on: connection)
        times = try EditTimes(on: connection)
        findTimes = try Statement(Self.ofRow, on: connection)
        deleteTimes = try Statement("DELETE FROM acs_times WHERE collection = ?1 AND record_id = ?2", on: connection)
        clearTimes = try Statement(
            "DELETE FROM acs_times WHERE collection IN (SELECT name FROM acs_tables)", on: connection)
        span = try Statement(
            "SELECT (SELECT max(rowid) FROM acs_times) - (SELECT min(rowid) FROM acs_times)", on: connection)
    }

    /// The oldest entries, of one collection or of all: some tens of milliseconds of work.
    static func nextPart(of collection: String?) -> String {
        let condition: String = collection.map { "WHERE collection = \($0.literalForSQL)" } ?? ""
        return "SELECT rowid, collection, record_id FROM acs_edits \(condition) ORDER BY rowid LIMIT 1024"
    }

    /// The entries of one collection, noticed or not. Scans the whole log.
    static func length(of collection: String, _ connection: borrowing Connection) throws(StoreError) -> Int {
        Int(try connection.integer("SELECT count(*) FROM acs_edits WHERE collection = \(collection.literalForSQL)"))
    }

    /// Whether a write to the collection waits, and has a time.
    static func hasTimes(of collection: String, _ connection: borrowing Connection) throws(StoreError) -> Bool {
        try Statement("SELECT 1 FROM acs_times WHERE collection = ?1", on: connection).run(collection)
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

    /// The rowids that the entries lie in, found without a scan. `nil`: there is no entry.
    func rowids() throws(StoreError) -> Range<Int>? {
        defer { extent.reset() }
        guard try extent.step(), !extent.isNull(0) else { return nil }
        return Int(Int32(clamping: extent.integer(0)))..<Int(Int32(clamping: extent.integer(1)))
    }

    /// See `nextPart`.
    func oldest(of collection: String?) throws(StoreError) -> [Entry] {
        guard let collection else { return try entries(in: part) }
        return try entries(in: try Statement(Self.nextPart(of: collection), beside: part))
    }

    private func entries(in select: borrowing Statement) throws(StoreError) -> [Entry] {
        defer { select.reset() }
        var entries: [Entry] = []
        while try select.step() {
            entries.append(Entry(number: select.integer(0), collection: select.text(1), id: select.validText(2)))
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

    /// Removes the first entries of a result of `oldest`.
    func remove(through entry: Entry?, of collection: String?) throws(StoreError) {
        if let entry { try delete.run(entry.number, collection) }
        if try isEmpty() { try clearTimes.run() } else if entry != nil { try insertBlank.run() }
    }
}
