internal import ACSRuntime

/// Declarations that change while the store is open.
extension Store {
    /// Makes the tables those of these collections. Large ones are prepared in short transactions, and then all change at
    /// once. Queries by the old declarations work throughout. Calls must not overlap. If this throws, the old tables stay.
    ///
    /// The file keeps `source` with the tables: see `StoreConfiguration.layoutsOfSource`.
    package func declare(_ layouts: [CollectionLayout], source: String? = nil) async throws(StoreError) {
        do throws(StoreError) {
            try await inParts { (core) throws(StoreError) in try core.prepareTables(for: layouts) }
            // A table whose edits find no room is changed later.
            for name in try await chore({ $0.state.tables.changing(for: layouts) }) {
                try await takeWaitingEdits(of: name)
            }
            try await chore { (core) throws(StoreError) in try core.declare(layouts, source: source) }
        } catch {
            try? await chore { $0.abandonBuilds() }
            throw error
        }
    }

    /// By name. See `StoreConfiguration.layoutsOverFormer`.
    package func formerCollections() async throws(StoreError) -> [String: FormerCollection] {
        let lives: DeclaredLives = rows.shared.lives.value
        return try await readers.read(.list) { (reader) throws(StoreError) in
            try reader.connection.formerCollections(lives)
        }
    }

    /// Repeats a chore while it returns `true`, at the `Pace` of upkeep.
    func inParts(_ part: @escaping @Sendable (WriterCore) throws(StoreError) -> Bool) async throws(StoreError) {
        while true {
            let began: ContinuousClock.Instant = .now
            // Another program may hold the lock for long, and the parts so far are worth keeping.
            do throws(StoreError) { guard try await chore(part) else { return } } catch .busy, .overloaded {
                try? await Task.sleep(for: .milliseconds(100))
            }
            try await Pace.rest(since: began)
        }
    }
}
