internal import ACSReplicatedData
internal import ACSStore
internal import Transport

/// The rows of an SQLite file as the checkers see them. All rows are read once, and later only those that have changed.
struct DatabaseContents {
    private(set) var rows: [ByteString: EncodedRow] = [:]
    private(set) var summary = HashTree().summary
    private(set) var siteSummaries = SiteSummaries()
    private(set) var isRead = false
    /// Only writes of the node itself change the rows. `false` after other changes: then all rows are read each time.
    var isKept = true
    private var changed: Set<ByteString> = []

    /// The row with this key may have changed.
    mutating func noteChange(of key: ByteString) { changed.insert(key) }

    /// Any row may have changed.
    mutating func forget() { isRead = false }

    /// Reads what has changed. Rows that cannot be read stay as they were.
    mutating func refresh(_ store: SteppedStore?) {
        // A damaged file may not be readable as a whole, and still take writes.
        if !isRead || !isKept { read(store) }
        guard let store else { return }
        for key in changed.sorted() { read(key, from: store) }
        changed = []
    }

    /// A change of a receipt may have corrected its records.
    private mutating func read(_ key: ByteString, from store: SteppedStore) {
        guard case .success(let found) = Result(catching: { try store.row(Things.key(key)) }) else { return }
        rows[key] = found
        guard Receipt.isKey(Things.key(key)) else { return }
        for record in Receipt.repeatedRecords(in: found?.record) { read(record.text, from: store) }
    }

    private mutating func read(_ store: SteppedStore?) {
        guard let store, case .page(let page)? = try? store.answer(.page(after: nil, maxBytes: .max)) else { return }
        rows = Dictionary(page.rows.map { ($0.key.text, $0) }) { _, last in last }
        summary = store.summary
        siteSummaries = store.siteSummaries
        isRead = true
        changed = []
    }
}
