internal import CACSSQLite

/// The settings of SQLite that hold for a whole process. They are the business of a program, and not of a store.
package enum SQLiteProcess {
    /// Spares each allocation a global lock. Call this before the first connection; later it does nothing.
    package static func skipMemoryStatistics() { _ = acs_skip_memory_statistics() }

    /// Puts temporary files beside this database. A container may have no other directory that is writable, and `/tmp` may
    /// be memory. Call this before the first connection.
    package static func keepTemporaryFiles(beside database: String) {
        guard let path = try? SystemFiles().resolve(database) else { return }
        acs_set_temporary_directory(SystemFiles.split(path).directory)
    }
}
