internal import ACSMembership
internal import ACSReplicatedData
internal import Transport

/// The file of a node in which a check finds faults. It is only read. See DESIGN.md, "A damaged database".
package struct DamagedDatabase {
    /// What a new database has got from it.
    package struct Salvage {
        /// Living records.
        package fileprivate(set) var recordCount: Int = 0
        /// Living todos.
        package fileprivate(set) var todoCount: Int = 0
        /// Of records and todos.
        package fileprivate(set) var tombstoneCount: Int = 0
        /// Whether some rows are damaged, or lie on damaged pages.
        package fileprivate(set) var lacksRows: Bool = false
        /// Whether the file has writes by SQL that its node has not taken over. They have no stamps to merge by.
        package fileprivate(set) var lacksEdits: Bool = false
        /// Whether the identity of the cluster or its replica set is damaged.
        package fileprivate(set) var lacksCluster: Bool = false
    }

    /// The rows of one merge have about this many bytes.
    private static let batchBytes: Int = 1 << 20

    private let path: String

    /// `nil` for a sound file, for a backup, and for a file whose schema cannot be read or is not that of a node.
    package init?(_ name: String) {
        guard let path = SystemFiles.resolved(name), (try? Self.isBackup(path)) == false,
            (try? FileCheck(path))?.faults.isEmpty != true
        else { return nil }
        self.path = path
    }

    private static func isBackup(_ path: String) throws(StoreError) -> Bool {
        try FileCheck.open(path, mayBeTruncated: true).kind(of: "acs_backup") == "table"
    }

    /// Makes a database of the same cluster in the empty file `target`, and merges all readable rows into it.
    ///
    /// The floor stays behind. With it, the new database would take each row that it lacks for a deleted one.
    package func salvage(into target: String) throws(StoreError) -> Salvage {
        let revision = FileRevision(of: path)
        let source = try FileCheck.open(path, mayBeTruncated: true)
        var salvage = Salvage()
        var configuration = StoreConfiguration(path: target)
        configuration.synchronous = .normal
        if let (place, identity) = try? ClusterRecord.read(source) {
            configuration.place = place
            configuration.newCluster = { _ in identity }
        } else {
            salvage.lacksCluster = true
        }
        let store = try SteppedStore(configuration)
        defer {
            store.close()
            _ = Ballast.release(of: target, in: configuration.files)
        }
        if let state = try? GCRecord.read(source) {
            for request in [
                GCRequest.amend(state.roster, absences: state.absences), .bury(state.buried), .keep(state.time),
            ] {
                try store.commit { store.collect(request, then: $0) }
            }
        } else {
            salvage.lacksCluster = true
        }
        if let members = try? source.knownMembers() { try store.commit { store.saveKnownMembers(members, then: $0) } }
        for space in try RowSpace.all(in: source) { try merge(space, of: source, into: store, &salvage) }
        for query in ["SELECT 1 FROM acs_edits WHERE collection <> ''", RowTables.findRemoval]
        where (try? source.integer(query)) == 1 {
            salvage.lacksEdits = true
        }
        try revision.confirm(readBy: source)
        return salvage
    }

    private func merge(
        _ space: RowSpace, of source: borrowing Connection, into store: SteppedStore, _ salvage: inout Salvage
    ) throws(StoreError) {
        var batch: [EncodedRow] = []
        var bytes: Int = 0
        var count: Int = 0
        func flush() throws(StoreError) {
            guard !batch.isEmpty else { return }
            let outcome: MergeOutcome = try store.commit { store.merge(batch, then: $0) }
            count += zip(batch, outcome.isNews).count { $1 && !$0.key.isBookkeeping }
            if outcome.passedOverCount > 0 { salvage.lacksRows = true }
            batch = []
            bytes = 0
        }
        let isWhole: Bool = try ReadableRows(space: space).scan(source) { (rows) throws(StoreError) in
            guard let row = rows.verifiedRow() else {
                switch rows.state(RowHasher(key0: 0, key1: 0)) {
                case .inserted, .edited, .invalid: salvage.lacksEdits = true
                case .damaged, .verified: salvage.lacksRows = true
                }
                return false
            }
            batch.append(row)
            bytes += row.bytes.count
            if bytes >= Self.batchBytes { try flush() }
            return true
        }
        try flush()
        if !isWhole { salvage.lacksRows = true }
        switch space {
        case .records: salvage.recordCount += count
        case .todos: salvage.todoCount += count
        case .tombstones, .recordTombstones: salvage.tombstoneCount += count
        }
    }
}

extension SteppedStore {
    /// Commits the request that `submit` makes, and returns its answer.
    @discardableResult
    fileprivate func commit<Value>(_ submit: (@escaping (Result<Value, StoreError>) -> Void) -> Void) throws(StoreError)
        -> Value
    {
        var result: Result<Value, StoreError> = .failure(.closed)
        submit { result = $0 }
        while beginTransaction() { commitTransaction() }
        return try result.get()
    }
}
