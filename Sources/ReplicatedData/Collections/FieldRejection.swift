/// Why a record cannot take a write.
package struct FieldRejection: Error, Hashable, Sendable {
    package enum Cause: Hashable, Sendable {
        case below(Int64)
        case above(Int64)
        /// The record has `RecordLimits.entryCount` entries.
        case tooManyEntries
        /// The same, and a compaction waits for the replicas with these names.
        case awaitsReplicas([String])
        /// The set would be larger than `RecordLimits.setBytes`.
        case tooLarge
        /// A new record needs a value.
        case missing
        /// The field is part of the key.
        case fixed
        /// The key of a new record gives another id.
        case otherID
        /// The record would have more `contentBytes` than these.
        case recordTooLarge(Int)
        /// The owner has so many records already.
        case overQuota(Int)
        /// Another request has used the `IdempotencyKey`.
        case reusedKey
        /// The node has a part of the request's first execution, and cannot carry out the rest.
        case incompleteRepeat
        /// A request with an `IdempotencyKey` writes records of two sites.
        case severalSites
    }

    /// The stored name of the field; empty if the cause is the whole record.
    package let name: ArraySlice<UInt8>
    /// What is wrong with it.
    package let cause: Cause
    /// The record, if it is full and would take the write after a compaction.
    package var compactable: RowKey?

    package init(_ name: ArraySlice<UInt8>, _ cause: Cause) { (self.name, self.cause) = (name, cause) }
}
