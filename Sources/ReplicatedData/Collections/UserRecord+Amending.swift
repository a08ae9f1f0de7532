package import Transport

/// A value that a migration puts in place of a stored one. It is no edit, so it has to lose to each edit that this node
/// has not seen. See DESIGN.md, "Amendments".
package struct Amendment: Sendable {
    /// The stored name of the field.
    package let name: ArraySlice<UInt8>
    /// What it gets.
    package let value: FieldValue
    /// `false`: the value replaces only the base, and the shares and elements count on top of it as before.
    package let includesEntries: Bool

    package init(_ name: ArraySlice<UInt8>, _ value: FieldValue, includesEntries: Bool = false) {
        self.name = name
        self.value = value
        self.includesEntries = includesEntries
    }
}

extension NodeID {
    /// Whether this is the origin of amendments, which belongs to no node.
    package var isOfAmendments: Bool { self == Stamp.least.origin }
}

extension UserRecord {
    /// The record with this amendment. Unless that includes entries, every node makes the same bytes.
    func amended(by amendment: Amendment, on node: NodeID, _ terms: WriteTerms) throws(FieldRejection) -> UserRecord {
        let name: ArraySlice<UInt8> = amendment.name
        let base: Field? = fields.shown(name)
        if amendment.includesEntries {
            // Nodes may have different entries, so their values and offsets need different stamps.
            let latest: Stamp = entries[..<entryCount].reduce(base?.stamp ?? .least) {
                $1.fieldName == name ? max($0, $1.stamp) : $0
            }
            let stamp = Stamp(time: latest.time.successor, origin: node)
            return try applying(FieldChanges([(name, amendment.value)]), at: stamp, terms) ?? self
        }
        let stamp: Stamp = base.map { Stamp(time: $0.stamp.time.successor, origin: Stamp.least.origin) } ?? .least
        // An offset counts only with the stamp of its base.
        let moved: [Field] = (base.map(offsets) ?? []).map { $0.moved(to: stamp, life: $0.life) }
        let written: [Field] = [Field(name: name, value: amendment.value, stamp: stamp, life: base?.life ?? life)]
        return writing(written, entries: moved, marks: marksAfterWriting(written, entries: [], by: stamp, terms))
    }

    /// The stamp of the client's write that a register stands for, if a merge with `registers` can lose that write.
    func writeStamp(of field: Field, among registers: [Field]) -> Stamp? {
        guard field.stamp.origin.isOfAmendments else { return field.stamp }
        guard registers.shown(field.name)?.stamp != field.stamp else { return nil }
        return marks.first { $0.time.successor == field.stamp.time && $0.time > .zero && !$0.origin.isOfAmendments }
    }

    /// Whether the counter's value may include an increment that an earlier version lacks. A compaction hides that.
    package func mayHaveIncrement(of name: ArraySlice<UInt8>, after earlier: UserRecord) -> Bool {
        if presence.stamp != earlier.presence.stamp, presence.value == earlier.presence.value { return true }
        return entries.shown(.share, of: name).contains {
            $0.value != earlier.entries.shown($0.name)?.value && !$0.isCorrection
        }
    }
}
