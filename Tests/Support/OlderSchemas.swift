// SQL that undoes migrations of the store.

/// Turns a file of the present version into one of version 3.
package let toVersionThree = """
    DROP INDEX idx_todos_open_created_at;
    CREATE INDEX idx_todos_created_at ON todos(created_at); CREATE INDEX idx_todos_completed ON todos(completed);
    \(toVersionFour) PRAGMA user_version = 3;
    """

/// Removes the change log, which 0.2.0 does not make.
package let withoutChangeLog =
    withoutTodoTimes
    + ["before_insert", "after_insert", "before_update", "after_update", "before_delete"].map {
        "DROP TRIGGER acs_changes_\($0);"
    }.joined() + "DROP TABLE acs_changes;"

/// Removes the triggers that note the times of writes to `todos`, which 0.3.0 does not make.
package let withoutTodoTimes =
    ["before_insert", "after_insert", "before_update", "after_update", "after_delete"].map {
        "DROP TRIGGER acs_changes_\($0)_time;"
    }.joined()

/// Turns a file of the present version into one of version 5.
package let toVersionFive =
    withoutChangeLog
    + ["todos", "stamps", "tombstones"].flatMap { table in
        ["insert", "update", "delete"].map { "DROP TRIGGER tree_after_\($0)_on_\(table);" }
    }.joined() + "DROP TABLE tree; PRAGMA user_version = 5;"

/// Turns a file of the present version into one of version 4.
package let toVersionFour = """
    \(toVersionFive)
    DROP TABLE collection; DROP TABLE rescued; DROP TRIGGER stamps_deleted;
    ALTER TABLE removals DROP COLUMN presence_origin; PRAGMA user_version = 4;
    """

/// Turns a file of the present version into one of version 1.
package let toVersionOne = """
    DROP INDEX idx_todos_open_created_at; DROP INDEX idx_todos_completed_created_at;
    CREATE INDEX idx_todos_created_at ON todos(created_at); CREATE INDEX idx_todos_completed ON todos(completed);
    \(toVersionFour)
    DROP TABLE cluster; DROP TRIGGER todos_inserted; DROP TRIGGER todos_updated; DROP TRIGGER todos_deleted; DROP TABLE removals;
    ALTER TABLE stamps DROP COLUMN checksum; ALTER TABLE stamps DROP COLUMN edits;
    ALTER TABLE tombstones DROP COLUMN checksum; PRAGMA user_version = 1;
    """
