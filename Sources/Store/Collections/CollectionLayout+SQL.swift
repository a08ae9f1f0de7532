internal import ACSReplication

/// The SQL that makes a collection's table. All names in it were checked by `CollectionLayout`.
extension CollectionLayout {
    /// No constraint but the key, since a merge must never fail. A row that another program inserts may lack `created_at`.
    var createTable: String {
        let columns = fields.map { ",\n  \($0.quoted) \($0.type.sqlType)" }.joined()
        return "CREATE TABLE \(quoted) (\n  id TEXT PRIMARY KEY NOT NULL,\n  created_at TEXT\(columns)\n) WITHOUT ROWID"
    }

    /// The beginning of the names of this table's indexes and triggers. No collection's name has a colon.
    var ownPrefix: String { "acs:\(name):" }

    /// The statements that make the indexes, by name.
    var createIndexes: [String: String] {
        let statements = indexes.map { columns in
            let index = ownPrefix + columns.map { $0.name.lowercased() }.joined(separator: ",")
            return (index, "CREATE INDEX \"\(index)\" ON \(quoted) (\(columns.map(\.quoted).joined(separator: ", ")))")
        }
        return Dictionary(statements) { first, _ in first }
    }

    /// The statements that make the triggers, by name. They refuse values that no record can hold, and note all other
    /// writes in `acs_edits`. They run in every program but this one.
    var createTriggers: [String: String] {
        let checks = columns.map { column in
            let (condition, expected) = column.check
            let reason = "\(name).\(column.name) must be \(expected)"
            return "  SELECT RAISE(ABORT, '\(reason)') WHERE NOT (\(condition));\n"
        }.joined()
        func trigger(_ write: String, _ checks: String, _ rows: [String]) -> (String, String) {
            let values = rows.map { "('\(name)', \($0).id)" }.joined(separator: ", ")
            let head = "CREATE TRIGGER \"\(ownPrefix)after \(write)\" AFTER \(write) ON \(quoted) BEGIN\n"
            return ("\(ownPrefix)after \(write)", head + checks + "  INSERT INTO acs_edits VALUES \(values);\nEND")
        }
        return Dictionary(uniqueKeysWithValues: [
            trigger("insert", checks, ["NEW"]), trigger("update", checks, ["OLD", "NEW"]),
            trigger("delete", "", ["OLD"]),
        ])
    }

    /// The same for the triggers that fill `EditTimes`. A table without them is intact, and gets them.
    var createTimeTriggers: [String: String] {
        Dictionary(
            uniqueKeysWithValues: EditTimes.notes(in: name, key: "id", columns: fields.map(\.quoted)).map {
                let trigger: String = "\(ownPrefix)time of \($0.write)"
                return (trigger, "CREATE TRIGGER \"\(trigger)\" AFTER \($0.write) ON \(quoted) BEGIN\n\($0.body)END")
            })
    }
}

extension CollectionLayout.Column {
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

    /// A condition on the new value in a trigger, and the same in words.
    fileprivate var check: (condition: String, expected: String) {
        let value = "NEW.\(quoted)"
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
