internal import ACSReplicatedData
internal import Transport

/// Receipts, and the corrections of repeated requests. `RepeatCorrector` has their rules.
extension Transaction {
    /// Takes each change of a row, and returns whether it is that of a receipt.
    mutating func noteForRepeats(from before: EncodedRow?, to after: EncodedRow?, isMerged: Bool) -> Bool {
        guard let record = (after ?? before)?.record else { return false }
        guard Receipt.isKey(record.key) else {
            if isMerged, before != nil || state.mayHaveRepeats {
                repeats.note(merged: record, over: before?.record, mayHaveLinks: state.mayHaveRepeats)
            } else if state.mayHaveRepeats {
                repeats.note(conflict: record)
            }
            return false
        }
        let (old, new): (UserRecord?, UserRecord?) = (before?.record, after?.record)
        state.receiptCount += (new?.isDeleted == false ? 1 : 0) - (old?.isDeleted == false ? 1 : 0)
        repeats.note(receipt: record.key, from: old, to: new)
        return true
    }

    /// Call this after all writes of a transaction.
    mutating func correctRepeats() throws(StoreError) {
        guard !repeats.isEmpty else { return }
        let news: RepeatNews = exchange(&repeats, with: RepeatNews())
        if try database.connection.kind(of: "acs_repeats").isEmpty {
            state.mayHaveRepeats = news.isUrgent
            guard news.isUrgent else { return }
            try database.connection.execute(
                """
                CREATE TABLE acs_repeats (record TEXT, receipt TEXT, is_open INTEGER NOT NULL,
                  PRIMARY KEY (record, receipt)) WITHOUT ROWID;
                CREATE INDEX acs_open_repeats ON acs_repeats (record) WHERE is_open
                """)
        }
        var corrector = Corrector(self, try RepeatLinks(on: database.connection), merged: news.mergedKeys)
        try corrector.correct(news)
        self = corrector.transaction
        changes.visible.collapse(corrector.corrected)
        state.mayHaveRepeats = try database.connection.integer("SELECT 1 FROM acs_repeats LIMIT 1") == 1
    }
}

/// The statements of the table `acs_repeats`. A file gets that table with its first link.
private final class RepeatLinks {
    let all: Statement
    let open: Statement
    let put: Statement
    let remove: Statement
    let keys: Statement

    init(on connection: borrowing Connection) throws(StoreError) {
        let select: String = "SELECT receipt FROM acs_repeats WHERE record = ?1"
        all = try Statement(select + " ORDER BY receipt", on: connection)
        open = try Statement(select + " AND is_open ORDER BY receipt", on: connection)
        put = try Statement("REPLACE INTO acs_repeats VALUES (?1, ?2, ?3)", on: connection)
        remove = try Statement("DELETE FROM acs_repeats WHERE record = ?1 AND receipt = ?2", on: connection)
        keys = try Statement(RecordTable.keysWithPrefix, on: connection)
    }

    static func keys(for text: String, by select: borrowing Statement) throws(StoreError) -> [RowKey] {
        defer { select.reset() }
        try select.bind(text, at: 1)
        var found: [RowKey] = []
        while try select.step() { found.append(RowKey(.record, ByteString(select.text(0)))) }
        return found
    }
}

private struct Corrector: RepeatCorrector {
    var transaction: Transaction
    /// No reader is to see what these records were before their corrections.
    private(set) var corrected: Set<RowKey> = []
    private let links: RepeatLinks
    private let merged: Set<RowKey>

    init(_ transaction: Transaction, _ links: RepeatLinks, merged: Set<RowKey>) {
        self.merged = merged
        self.transaction = transaction
        self.links = links
    }

    var nodeID: NodeID { transaction.nodeID }
    var wallReading: WallReading { transaction.context.wallForEdits }
    var contestedMerges: ContestedMerges {
        get { transaction.context.contestedMerges }
        _modify { yield &transaction.context.contestedMerges }
    }
    var timeBeforeCreate: HybridTime { transaction.state.gc.timeBeforeCreate(by: nodeID, at: wallReading) }

    mutating func latest(_ key: RowKey) throws(StoreError) -> (stored: StoredRow, row: EncodedRow)? {
        try transaction.takeEdit(of: key)
        return try transaction.record(key)
    }

    func terms(for key: RowKey) -> WriteTerms { transaction.terms(for: key) }

    func receipts(of record: RowKey, includingSettled: Bool) throws(StoreError) -> [RowKey] {
        if includingSettled { return try RepeatLinks.keys(for: record.text.string, by: links.all) }
        return try RepeatLinks.keys(for: record.text.string, by: links.open)
    }

    func keys(startingWith prefix: String) throws(StoreError) -> [RowKey] {
        try RepeatLinks.keys(for: prefix, by: links.keys)
    }

    func displaced(_ id: DisplacedVersion.ID) throws(StoreError) -> EncodedRow? {
        try DisplacedVersions.row(id, transaction.database.connection)
    }

    func link(_ record: RowKey, to receipt: RowKey, as link: RepeatLink?) throws(StoreError) {
        if let link {
            try links.put.run(record.text.string, receipt.text.string, link == .open)
        } else {
            try links.remove.run(record.text.string, receipt.text.string)
        }
    }

    mutating func store(correction: EncodedRow, over old: StoredRow) throws(StoreError) {
        if !Conflict.isKey(correction.key) { corrected.insert(correction.key) }
        let news: [Stamp] = SeenWrites(old.encoded.record).unseen(correction.record?.stamps ?? [])
        if merged.contains(correction.key), !correction.header.isDeleted {
            transaction.historyStep = .continuing
        } else if news.contains(where: { [nodeID] in $0.origin != nodeID }) {
            transaction.historyStep = .merging
        }
        defer { transaction.historyStep = .ordinary }
        try transaction.writeLocal(correction, over: old)
    }

    mutating func keep(_ conflict: Conflict, of versions: [UserRecord], at wall: WallReading) throws(StoreError) {
        guard try !transaction.keep([conflict], of: versions, at: wall).isEmpty,
            versions.last?[conflict.field] != conflict.kept, let stored = try transaction.row(conflict.key),
            !stored.encoded.header.isDeleted
        else { return }
        try transaction.rescue(stored)
    }
}

extension Connection {
    /// The receipts among the records. A damaged index, or a file without records, gives 0.
    func receiptCount() -> Int {
        guard let count = try? Statement(RecordTable.countOfCollection, on: self) else { return 0 }
        guard (try? count.bind(Receipt.collection, at: 1)) != nil, (try? count.step()) == true else { return 0 }
        return Int(count.integer(0))
    }
}
