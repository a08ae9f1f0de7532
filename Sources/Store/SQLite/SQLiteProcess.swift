internal import CSQLite

/// The settings of SQLite that hold for a whole process. They are the business of a program, and not of a store.
package enum SQLiteProcess {
    /// Spares each allocation a global lock. Call this before the first connection; later it does nothing.
    package static func skipMemoryStatistics() { _ = acs_skip_memory_statistics() }
}
