internal import ACSStore

/// One column of a foreign key, and the column that it refers to. The names are spelled as their tables define them.
package struct ForeignKey {
    struct End: Hashable {
        let table: String
        let column: String
    }

    let child: End
    let parent: End
    /// Whether `parent` is the whole primary key of its table, or the column `id` of a table without one.
    let isToKey: Bool
    let isToIntegers: Bool

    /// Those of a table, unless their target is missing. A key that names no column refers to the primary key.
    static func all(of table: String, in database: ForeignDatabase) throws -> [Self] {
        let rows: [[ForeignDatabase.Value]] = try database.all(
            """
            SELECT k."from", t.name, c.name,
                CASE (SELECT max(pk) FROM temp.pragma_table_xinfo(t.name))
                  WHEN 0 THEN lower(c.name) = 'id' WHEN 1 THEN c.pk ELSE 0 END,
                c.type LIKE '%INT%'
              FROM temp.pragma_foreign_key_list(?) k CROSS JOIN sqlite_schema t CROSS JOIN temp.pragma_table_xinfo(t.name) c
              WHERE t.type = 'table' AND t.rootpage > 0 AND lower(t.name) = lower(k."table")
                AND iif(k."to" IS NULL, c.pk = k.seq + 1, lower(c.name) = lower(k."to"))
              ORDER BY k.id DESC, k.seq
            """, table)
        return rows.map { row in
            Self(
                child: End(table: table, column: row[0].text), parent: End(table: row[1].text, column: row[2].text),
                isToKey: row[3].integer == 1, isToIntegers: row[4].integer == 1)
        }
    }
}
