internal import ACSReplicatedData

/// Reads the rows of one space, and verifies each against its checksum. Its users need to know no column. For the thread
/// of its connection.
final class RowScanner {
    /// Whether a row is as this program wrote it.
    enum State {
        /// `normalization`: `nil` if the row is stored in the present form.
        case verified(TreeIndex.Entry, latest: HybridTime, normalization: RowNormalization?)
        /// Another program has inserted the row, so it has no stamps. Or it has given the row an id below 1.
        case inserted
        case edited
        case damaged
        /// Another program has written values that no row can hold.
        case invalid(StoreError)
    }

    let space: RowSpace
    /// Has the columns of `RowTables.select`.
    let statement: Statement
    /// The encoding of the last row, so that a row costs no buffer.
    private var scratch: [UInt8] = []

    init(_ space: RowSpace, _ selection: RowTables.Selection, on connection: borrowing Connection) throws(StoreError) {
        self.space = space
        statement = try Statement(RowTables.select(selection, in: space), on: connection)
    }

    /// Moves to the next row; `false` at the end.
    func next() throws(StoreError) -> Bool { try statement.step() }

    var id: Int64 { statement.integer(0) }
    /// `false` for the image of an id that had no row.
    var hasRow: Bool { !statement.isNull(1) }
    var reference: RowReference { RowReference(space, id) }

    func state(_ hasher: RowHasher) -> State {
        guard space.kind == .todo else {
            guard let row = verifiedRow() else { return .damaged }
            let entry = TreeIndex.Entry(digest: hasher.digest(row), reference: reference)
            return .verified(entry, latest: row.header.latestStamp.time, normalization: nil)
        }
        guard statement.hasStamps && id > 0 || space == .tombstones else { return .inserted }
        let stored: StoredTodo
        do throws(StoreError) { stored = try statement.storedRow(in: space) } catch {
            if case .rowChanged = error { return .damaged }
            return .invalid(error)
        }
        let digest = hasher.digest(stored.row, scratch: &scratch)
        let checksum = RowChecksum.of(scratch)
        switch stored.claim.finding(checksum) {
        case .asWritten:
            return .verified(
                TreeIndex.Entry(digest: digest, reference: stored.reference), latest: stored.row.latestStamp.time,
                normalization: statement.normalization(of: stored, checksum: checksum))
        case .edited: return .edited
        case .damaged: return .damaged
        }
    }

    /// The entry of a row whose `state` is `verified`. A record is not decoded.
    func verifiedEntry(_ hasher: RowHasher) -> TreeIndex.Entry? {
        guard space.kind == .record else {
            if case .verified(let entry, _, _) = state(hasher) { return entry }
            return nil
        }
        guard statement.isVerifiedRecord(in: space) else { return nil }
        let key = RowKey(.record, ByteString(statement.text(1)))
        return TreeIndex.Entry(
            digest: statement.withRawBytes(2) { hasher.digest(of: $0, key: key) }, reference: reference)
    }

    /// The row with its encoding, for other nodes; `nil`: it is not as this program wrote it. Such a row has to wait until
    /// the writer has taken it over or repaired it, since its stamps do not belong to its values.
    func verifiedRow() -> EncodedRow? {
        guard space.kind == .todo else { return statement.verifiedRecord(in: space) }
        guard let stored = try? statement.storedRow(in: space) else { return nil }
        let encoded = EncodedRow(stored.row)
        return stored.claim.finding(RowChecksum.of(encoded)) == .asWritten ? encoded : nil
    }

    /// The digest and the size of `verifiedRow`. A record is not decoded, so a damaged key shows only as another digest.
    func verifiedDigest(_ hasher: RowHasher) -> (digest: RowDigest, byteCount: Int)? {
        guard space.kind == .record else { return verifiedRow().map { (hasher.digest($0), $0.bytes.count) } }
        guard let text = statement.validText(1) else { return nil }
        let (key, checksum): (RowKey, Int64) = (RowKey(.record, ByteString(text)), statement.integer(3))
        return statement.withRawBytes(2) {
            RowChecksum.of($0) == checksum ? (hasher.digest(of: $0, key: key), $0.count) : nil
        }
    }

    /// The bytes of `verifiedRow`. A todo costs no buffer if the caller has let go of the last result.
    func verifiedEncoding() -> ArraySlice<UInt8>? {
        guard space.kind == .todo else {
            return statement.isVerifiedRecord(in: space) ? statement.withRawBytes(2) { Array($0)[...] } : nil
        }
        guard let stored = try? statement.storedRow(in: space) else { return nil }
        scratch.removeAll(keepingCapacity: true)
        RowCodec.append(stored.row, to: &scratch)
        return stored.claim.finding(RowChecksum.of(scratch)) == .asWritten ? scratch[...] : nil
    }
}

/// Finds rows by their references.
struct RowLookup {
    private var scanners: [RowScanner] = []

    init(on connection: borrowing Connection) throws(StoreError) {
        for space in RowSpace.allCases { scanners.append(try RowScanner(space, .id, on: connection)) }
    }

    /// Calls `body` with a scanner that is on the row; `nil`: the row is missing.
    func read<Value>(
        _ reference: RowReference, _ body: (RowScanner) throws(StoreError) -> Value?
    ) throws(StoreError) -> Value? {
        let space = reference.space
        guard let rows = scanners.first(where: { $0.space == space }) else { return nil }
        defer { rows.statement.reset() }
        try rows.statement.bind(reference.id, at: 1)
        return try rows.next() ? try body(rows) : nil
    }

    /// `nil`: the row is missing, or is not as this program wrote it.
    func verifiedRow(_ reference: RowReference) throws(StoreError) -> EncodedRow? {
        try read(reference) { $0.verifiedRow() }
    }
}
