/// Why a record cannot take a write.
package struct FieldRejection: Error, Hashable, Sendable {
    /// What is wrong.
    package enum Cause: Hashable, Sendable {
        case below(Int64)
        case above(Int64)
        /// The record has `UserRecord.maxWrittenEntryCount` entries.
        case tooManyEntries
        /// The set would be larger than `FieldValue.maxBytes`.
        case tooLarge
        /// A new record needs a value.
        case missing
    }

    /// The stored name of the field.
    package let name: ArraySlice<UInt8>
    /// What is wrong with it.
    package let cause: Cause

    /// See the properties.
    package init(_ name: ArraySlice<UInt8>, _ cause: Cause) { (self.name, self.cause) = (name, cause) }
}
