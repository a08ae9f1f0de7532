internal import ACSReplicatedData

extension RowPage {
    /// The rows as they travel.
    var messages: [[UInt8]] {
        let encodings = (0..<count).lazy.map(encoding)
        let hasParts: Bool = encodings.contains { $0.count > EncodedRow.maxPartBytes }
        return hasParts
            ? ReconciliationMessage.rowMessages(rows)
            : ReconciliationMessage.pack(encodings, as: ReconciliationMessage.rows)
    }
}

extension LeadingRow {
    var messages: [[UInt8]] { ReconciliationMessage.rowMessages([encoded]) }
}
