/// How large a record may become. A limit refuses a new write, and never undoes an accepted one. See DESIGN.md, "Full
/// records".
package struct RecordLimits: Hashable, Sendable {
    /// Those of a node. Simulations and tests choose smaller ones.
    package static let standard = RecordLimits()
    /// The elements that one `$add`, `$remove` or cut may list.
    package static let maxListCount: Int = 16_384

    /// A write adds no element to a record with this many entries.
    package var entryCount: Int = 4_096
    /// A write lets no set grow beyond this size as JSON.
    package var setBytes: Int = FieldValue.maxBytes
    /// The `record_size` of the collection. It refuses only writes with a `RecordWrite.maxContentBytes`.
    package var contentBytes: Int?
    /// A store takes no more registers of one record from its peers. 64 nodes can each fill the record while they are apart.
    package var mergedCount: Int = 262_144
    /// The same for the record's encoding.
    package var mergedBytes: Int = 64 << 20

    /// A record with so many entries is crowded.
    package var crowdedCount: Int { entryCount / 4 }

    /// The limits for values that were accepted before, and may have so many entries.
    package func lifted(to count: Int) -> RecordLimits {
        var limits: RecordLimits = self
        limits.entryCount = count
        limits.setBytes = .max
        return limits
    }

    /// Whether a store takes the result of a merge. Otherwise it keeps its version, and so does the sender.
    package func admits(_ merged: EncodedRow, over stored: EncodedRow?) -> Bool {
        guard merged.bytes.count > stored?.bytes.count ?? 0, let record = merged.record else { return true }
        return merged.bytes.count <= mergedBytes && record.fields.count + record.entries.count <= mergedCount
    }
}
