internal import ACSReplication
internal import ACSRuntime

/// Declarations that change while the store is open.
extension Store {
    /// Makes the tables those of these collections. A new or changed table is filled in short transactions, and only its
    /// queries fail meanwhile. Calls must not overlap. Throws only if nothing has changed. `onFailure` learns of the first
    /// failure of a fill, which is tried again.
    package func declare(_ layouts: [CollectionLayout], onFailure: (StoreError) -> Void = { _ in })
        async throws(StoreError)
    {
        let (old, new) = (listedFields.value, layouts.fieldsByName)
        listedFields.value = old.filter { new[$0.key] == $0.value }
        do throws(StoreError) {
            try await chore { (core) throws(StoreError) in try core.declare(layouts) }
        } catch {
            listedFields.value = old
            throw error
        }
        var hasFailed: Bool = false
        for layout in layouts {
            while true {
                do throws(StoreError) {
                    let began: ContinuousClock.Instant = .now
                    guard try await chore({ (core) throws(StoreError) in try core.fill(layout.name) }) else { break }
                    // Other writes get a third of the writer's time.
                    try? await Task.sleep(for: (.now - began) / 2)
                } catch {
                    if error == .closed { return }
                    if !hasFailed { onFailure(error) }
                    hasFailed = true
                    // A full disk may get room.
                    try? await Task.sleep(for: .seconds(1))
                }
                // The next start fills the table.
                if Task.isCancelled { return }
            }
        }
        listedFields.value = new
    }

    /// Runs a query among the lists, without the records that have expired. Throws `tableChanges` if a table was not as the
    /// query expects it.
    func read<Value: Sendable>(
        _ query: RecordQuery, _ body: @escaping @Sendable (Reader, RecordQuery) throws(StoreError) -> Value
    ) async throws(StoreError) -> Value {
        func check() throws(StoreError) {
            let listed: [String: [CollectionLayout.Column]] = listedFields.value
            guard let changed = query.layout.tables.first(where: { listed[$0.name] != $0.fields }) else { return }
            throw .tableChanges(name: changed.name)
        }
        try check()
        let result: Result<Value, StoreError>
        do throws(StoreError) {
            result = .success(
                try await readers.read(.list) { [query = hidingExpired(query)] (reader) throws(StoreError) in
                    try body(reader, query)
                })
        } catch { result = .failure(error) }
        try check()
        return try result.get()
    }
}

extension [CollectionLayout] {
    var fieldsByName: [String: [CollectionLayout.Column]] { Dictionary(map { ($0.name, $0.fields) }) { $1 } }
}
