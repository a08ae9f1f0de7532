internal import ACSReplicatedData

/// The SQL that makes a collection's table. All names in it were checked by `CollectionLayout`.
extension CollectionLayout {
    /// No constraint but the key, since a merge must never fail. A row that another program inserts may lack `created_at`.
    /// `ADD COLUMN` turns this text into that of the longer layout.
    var createTable: String {
        let columns: String = fields.map { ", " + $0.definition }.joined()
        return "CREATE TABLE \(quoted) (id TEXT PRIMARY KEY NOT NULL, created_at TEXT\(columns))"
    }

    /// The table of releases 0.3.0 and 0.4.0, in which each row of over 1,000 bytes takes a page of its own.
    var createTableWithoutRowids: String {
        let columns = fields.map { ",\n  \($0.quoted) \($0.type.sqlType)" }.joined()
        return "CREATE TABLE \(quoted) (\n  id TEXT PRIMARY KEY NOT NULL,\n  created_at TEXT\(columns)\n) WITHOUT ROWID"
    }

    /// The beginning of the names of this table's indexes and triggers. No collection's name has a colon.
    var ownPrefix: String { isNext ? tableName + ":" : "acs:\(name):" }

    func name(ofIndex columns: [Column]) -> String {
        ownPrefix + columns.map { $0.name.lowercased() }.joined(separator: ",")
    }

    /// The statements that make the indexes, by name. Each ends with the id, which breaks the ties of every order.
    var createIndexes: [String: String] {
        let statements = allIndexes.map { columns in
            let index: String = name(ofIndex: columns)
            let keys: String = (columns + [.id]).distinct.map(\.quoted).joined(separator: ", ")
            return (index, "CREATE INDEX \"\(index)\" ON \(quoted) (\(keys))")
        }
        return Dictionary(statements) { first, _ in first }
    }

    /// Whether a row of `acs_times` is an insert into this table, or an update of a string or a set. The search index
    /// lacks those texts. The plus sign leaves SQLite only the index of `createEditIndexes`.
    var isEditOfText: String {
        let unchanged: String = fields.map { $0.isSearchable ? "0" : "?" }.joined()
        return "+collection = '\(name)' AND what NOT GLOB '\(unchanged)' AND what <> 'delete'"
    }

    /// As `createIndexes`, for `acs_times`.
    var createEditIndexes: [String: String] {
        let index: String = ownPrefix + "edits of texts in \(fields.count) fields"
        return hasSearchIndex
            ? [index: "CREATE INDEX \"\(index)\" ON acs_times (record_id) WHERE \(isEditOfText)"] : [:]
    }

    /// For a table with `expires_at`.
    func ids(expiredUpTo time: Int64) -> SQLText {
        SQLText("SELECT id FROM main.\(quoted) WHERE expires_at <= ?", [.timestamp(milliseconds: time)])
    }

    /// The others.
    func ids(aliveAt time: Int64) -> SQLText {
        let select: String = "SELECT id FROM main.\(quoted) WHERE expires_at"
        return SQLText("\(select) > ? UNION ALL \(select) ISNULL", [.timestamp(milliseconds: time)])
    }

    /// The name of the view that `createTriggers` may add.
    var checkView: String { ownPrefix + "check" }

    /// The statements that make the triggers, by name. They refuse values that no record can hold, and note all other
    /// writes in `acs_edits`. They run in every program but this one. `withView`: the checks are in a view, which is among
    /// the statements. Release 0.3.0 knows only the other form, and by its exact text.
    func createTriggers(withView: Bool) -> [String: String] {
        let checks: String =
            withView
            ? "  SELECT refusal FROM \"\(checkView)\" WHERE id = NEW.id;\n"
            : columns.map { "  SELECT \(refusal(of: $0)) WHERE NOT (\($0.check("NEW.\($0.quoted)").condition));\n" }
                .joined()
        func trigger(_ write: String, _ checks: String, _ rows: [String]) -> (String, String) {
            let values = rows.map { "('\(name)', \($0).id)" }.joined(separator: ", ")
            let head = "CREATE TRIGGER \"\(ownPrefix)after \(write)\" AFTER \(write) ON \(quoted) BEGIN\n"
            return ("\(ownPrefix)after \(write)", head + checks + "  INSERT INTO acs_edits VALUES \(values);\nEND")
        }
        var all: [String: String] = Dictionary(uniqueKeysWithValues: [
            trigger("insert", checks, ["NEW"]), trigger("update", checks, ["OLD", "NEW"]),
            trigger("delete", "", ["OLD"]),
        ])
        if withView { all[checkView] = createCheckView }
        return all
    }

    private func refusal(of column: Column) -> String {
        "RAISE(ABORT, '\(name).\(column.name) must be \(column.check("").expected)')"
    }

    /// Reading `refusal` loops over the row's values: `_n` is the place of a column, and `_v` its value. So each type's
    /// condition stands once. `OFFSET` keeps SQLite from copying the choice of the value into each use of `_v`.
    private var createCheckView: String {
        var (ordered, conditions): ([Column], String) = ([], "")
        let groups: [String: [Column]] = Dictionary(grouping: columns) { $0.check("").expected }
        for (_, group) in groups.sorted(by: { $0.key < $1.key }) {
            ordered += group
            conditions += "\n    WHEN _n < \(ordered.count) THEN \(group[0].check("_v").condition)"
        }
        return """
            CREATE VIEW "\(checkView)" AS SELECT id, (SELECT \(Self.choice(among: ordered.map(refusal)))
              FROM (WITH RECURSIVE _places (_n) AS (SELECT 0 UNION ALL SELECT _n + 1 FROM _places LIMIT \(ordered.count))
                SELECT _n, \(Self.choice(among: ordered.map(\.quoted))) AS _v FROM _places LIMIT -1 OFFSET 0)
              WHERE NOT CASE\(conditions) END) AS refusal FROM \(quoted)
            """
    }

    /// The expression at the place `_n`. Two levels need fewer comparisons than one.
    private static func choice(among all: [String]) -> String {
        let width: Int = 16
        let parts: [String] = stride(from: 0, to: all.count, by: width).map { first in
            let cases: [String] = all.indices[first...].prefix(width).map { " WHEN \($0) THEN \(all[$0])" }
            return " WHEN \(first / width) THEN CASE _n\(cases.joined()) END"
        }
        return "CASE _n / \(width)\(parts.joined()) END"
    }

    /// The same for the triggers that fill `EditTimes`. A table without them is intact, and gets them.
    /// Release 0.4.0 made them without `withCounters`.
    func createTimeTriggers(withCounters: Bool = true) -> [String: String] {
        Dictionary(
            uniqueKeysWithValues: EditTimes.notes(in: name, key: "id", columns: fields.map(\.quoted)).map {
                let trigger: String = "\(ownPrefix)time of \($0.write)"
                let body: String = withCounters ? notingCounters(around: $0.body, after: $0.write) : $0.body
                return (trigger, "CREATE TRIGGER \"\(trigger)\" AFTER \($0.write) ON \(quoted) BEGIN\n\(body)END")
            })
    }

    /// Turns NULL in a counter into 0, since `n + 1` would stay NULL, and notes the values that a write has set. A default
    /// of the column would miss an explicit NULL. The update comes first, so that its own notes precede those of the write.
    private func notingCounters(around body: String, after write: String) -> String {
        let names: [String] = counters.map(\.quoted)
        guard !names.isEmpty, write != "delete" else { return body }
        // Each connection keeps the parsed triggers, so they use few expressions. A sum is NULL if any part is, and an
        // insert leaves the zeros to the trigger of the update.
        func hasNull(_ row: String) -> String { "(\(names.map { row + $0 }.joined(separator: " + "))) ISNULL" }
        let zeros: String =
            write == "insert"
            ? "\(names[0]) = \(names[0])" : names.map { "\($0) = ifnull(\($0), 0)" }.joined(separator: ", ")
        let places: [Int] = fields.indices.filter { fields[$0].kind == .counter }
        // A function takes up to 127 arguments.
        let values: String = [places.prefix(100), places.dropFirst(100)].filter { !$0.isEmpty }
            .map { (part: ArraySlice<Int>) -> String in
                let format: String = part.map { " \($0)=%s" }.joined()
                return " || printf('\(format)'\(part.map { ", NEW.\(fields[$0].quoted)" }.joined()))"
            }
            .joined()
        let condition: String = write == "insert" ? "" : " WHERE OLD.id IS NOT NEW.id OR \(hasNull("NEW."))"
        return "UPDATE \(quoted) SET \(zeros) WHERE id = NEW.id AND \(hasNull(""));\n" + body
            + EditTimes.note(in: name, key: "NEW.id", what: "'counters'" + values, condition)
    }
}

extension CollectionLayout.Column {
    var definition: String { "\(quoted) \(type.sqlType)" }

    /// The column's time in the standard form; NULL for any other value. SQLite would round the digits beyond the
    /// millisecond, so they are cut off first, as in the API.
    var standardized: String {
        guard type == .timestamp else { return "NULL" }
        let cut: String = "substr(\(quoted), 1, 23) || ltrim(substr(\(quoted), 24), '0123456789')"
        return Self.standardTime(
            "CASE WHEN \(quoted) GLOB '????-??-?????:??:??.[0-9][0-9][0-9]*' THEN \(cut)"
                + " WHEN \(quoted) GLOB '????-??-??*' THEN \(quoted) END")
    }

    private static func standardTime(_ value: String) -> String {
        "strftime('%Y-%m-%dT%H:%M:%fZ', \(value), '+0 days')"
    }

    /// A condition on the column's new value, which is this expression, and the same in words.
    fileprivate func check(_ value: String) -> (condition: String, expected: String) {
        let isText = "typeof(\(value)) = 'text' AND length(CAST(\(value) AS BLOB)) <= \(FieldValue.maxBytes)"
        guard self != .id else {
            let length = "length(\(value)) BETWEEN 1 AND \(RowKey.maxIDLength)"
            return (
                "\(isText) AND \(length) AND \(value) NOT IN ('.', '..')",
                "a text of 1 to \(RowKey.maxIDLength) characters, but not . or .."
            )
        }
        guard kind != .set else {
            let isWrong: String = "type <> 'text' OR length(CAST(atom AS BLOB)) > \(StringSet.maxElementBytes)"
            return (
                "\(value) ISNULL OR CASE WHEN \(isText) AND json_valid(\(value)) THEN json_type(\(value)) = 'array'"
                    + " AND NOT EXISTS (SELECT 1 FROM json_each(\(value)) WHERE \(isWrong)) ELSE 0 END",
                "a JSON array of at most \(FieldValue.maxBytes) bytes, with strings of at most \(StringSet.maxElementBytes)"
            )
        }
        let (condition, expected) =
            switch type {
            case .boolean: ("\(value) IN (0, 1)", "0 or 1")
            case .integer: ("typeof(\(value)) = 'integer'", "an integer")
            case .number: ("typeof(\(value)) IN ('real', 'integer') AND abs(\(value)) < 9e999", "a finite number")
            case .string: (isText, "a text of at most \(FieldValue.maxBytes) bytes")
            case .timestamp:
                (
                    "\(isText) AND date(substr(\(value), 1, 10), '+0 days') IS substr(\(value), 1, 10)"
                        + " AND coalesce(\(Self.standardTime(value)), '') >= '0001'",
                    "a date and time such as 2026-01-31T12:00:00Z"
                )
            case .json: ("\(isText) AND json_valid(\(value))", "JSON of at most \(FieldValue.maxBytes) bytes")
            }
        return ("\(value) ISNULL OR \(condition)", expected)
    }
}

extension FieldType {
    var sqlType: String {
        switch self {
        case .boolean: "BOOLEAN"
        case .integer: "INTEGER"
        case .number: "REAL"
        case .string, .timestamp, .json: "TEXT"
        }
    }
}
