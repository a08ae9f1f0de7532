/// The values that a new record shares with no living record of its node: those of its collection's `key`.
package struct UniqueKey: Sendable {
    /// None is null, and each has the declared type.
    package let values: [RecordWrite.Value]
    /// The client has named no id, so the write is for whichever record has these values.
    package let selectsRecord: Bool
    /// The records with other ids that may have these values. The store adds them.
    package var candidates: [RowKey] = []

    package init(_ values: [RecordWrite.Value], selectsRecord: Bool) {
        self.values = values
        self.selectsRecord = selectsRecord
    }

    func matches(_ record: UserRecord) -> Bool {
        values.allSatisfy { name, value in value.type.map { FieldValue(record[name].content(as: $0)) } == value }
    }
}
