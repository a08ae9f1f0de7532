internal import Transport

/// A value that has lost to a write or a delete which had not seen it, or the assignment of a counter that has met
/// increments which it had not seen.
///
/// The node that finds one in a merge writes it as an ordinary record with a time to live. So every node lists it.
package struct Conflict: Hashable, Sendable {
    /// The collection of these records. No declaration can have this name.
    package static let collection: String = "acs_conflicts"
    /// How long a node keeps the conflicts of a collection without history, or of one that it does not declare.
    package static let defaultLifeMilliseconds: Int64 = 7 * 86_400_000

    static let prefix: [UInt8] = Array("\(collection)/".utf8)
    private static let names: [ArraySlice<UInt8>] = [
        "record", "field", "lost", "kept", "time", "origin", "owner", "team",
    ].map {
        ArraySlice($0.utf8)
    }
    private static let ownerFieldName: ArraySlice<UInt8> = ArraySlice("owner_field".utf8)
    private static let teamFieldName: ArraySlice<UInt8> = ArraySlice("team_field".utf8)
    private static let assignmentName: ArraySlice<UInt8> = ArraySlice("assignment".utf8)
    private static let seenName: ArraySlice<UInt8> = ArraySlice("seen".utf8)
    /// The deleter of a withdrawn conflict.
    private static let withdrawer: String = "correction"
    /// A further deleter, if the reason is a receipt that not all holders of the conflict get.
    private static let siteWithdrawer: String = "receipt of a site"

    package let key: RowKey
    /// The stored name of the field.
    package let field: ArraySlice<UInt8>
    /// What the field showed on the side of the lost write; for `isAssignment`, the assigned value.
    package let lost: FieldValue
    /// What it showed after the merge; null after a delete.
    package let kept: FieldValue
    /// That of the lost write.
    package let stamp: Stamp
    /// Whether the write is still in the record, as the base of a counter on top of which unseen increments count.
    package let isAssignment: Bool
    /// The winning side had each of these writes, and the earlier ones of its node. Two finders may differ in that.
    var seen: [Stamp] = []
    /// The owner and the team that the record had on both sides; null where they differed, or the finder knew of none.
    package var ownership: Ownership = .init()
    /// The stored names of the fields that `ownership` comes from, as strings. A finder of 0.5.0 leaves them null.
    private var ownershipFields = Ownership()

    package init(
        key: RowKey, field: ArraySlice<UInt8>, lost: FieldValue, kept: FieldValue, stamp: Stamp,
        isAssignment: Bool = false
    ) {
        (self.key, self.field, self.lost, self.kept, self.stamp) = (key, field, lost, kept, stamp)
        self.isAssignment = isAssignment
    }

    /// Takes the stored names of the fields that a node declares as owner and team. A value that the finder took from another
    /// field becomes null: board 1 is not project 1.
    package mutating func bindOwnership(owner: ArraySlice<UInt8>?, team: ArraySlice<UInt8>?) {
        func text(_ name: ArraySlice<UInt8>?) -> FieldValue {
            name.map { FieldValue(tag: FieldType.string.rawValue, bytes: $0) } ?? .null
        }
        let fields = Ownership(owner: text(owner), team: text(team))
        if ownershipFields.owner != .null, ownershipFields.owner != fields.owner { ownership.owner = .null }
        if ownershipFields.team != .null, ownershipFields.team != fields.team { ownership.team = .null }
        ownershipFields = fields
    }

    /// Compares all but `seen`.
    package static func == (left: Self, right: Self) -> Bool {
        (left.key, left.field, left.stamp, left.isAssignment) == (
            right.key, right.field, right.stamp, right.isAssignment
        )
            && (left.lost, left.kept) == (right.lost, right.kept)
            && (left.ownership, left.ownershipFields) == (right.ownership, right.ownershipFields)
    }

    package func hash(into hasher: inout Hasher) { hasher.combine(stamp) }

    /// Whether this is the key of a conflict's own record.
    package static func isKey(_ key: RowKey) -> Bool { key.kind == .record && key.text.utf8.starts(with: prefix) }

    /// The beginning of the ids of one collection's conflicts.
    package static func idPrefix(of collection: String) -> String { collection + ":" }

    /// The beginning of the `ownKey`s of a collection's conflicts whose lost writes have this time.
    static func keyPrefix(of collection: String, at time: HybridTime) -> String {
        "\(Self.collection)/\(idPrefix(of: collection))" + String(~time.rawValue | 1 << 63, radix: 16)
    }

    /// The same on each node that finds the conflict. The conflicts of a collection are neighbours, the latest first.
    package var ownKey: RowKey {
        var bytes: [UInt8] = Array(field) + [0] + key.text.utf8
        stamp.append(to: &bytes)
        let (age, hash): (UInt64, UInt128) = (~stamp.time.rawValue | 1 << 63, SipHash(key0: 0, key1: 0).hash(bytes))
        return Self.ownKey(numbered: UInt128(age) << 64 | hash >> 64, of: key)
    }

    /// The `ownKey` of a conflict of this record. It has the site of the record.
    package static func ownKey(numbered number: UInt128, of record: RowKey) -> RowKey {
        let id: String = idPrefix(of: record.collection) + String(number, radix: 16)
        return RowKey(.record, ByteString("\(collection)/\(id)")).appending(site: record.siteName)
    }

    /// The number in such a key.
    package static func number(in ownKey: RowKey, of record: RowKey) -> UInt128? {
        UInt128(ownKey.id.dropFirst(idPrefix(of: record.collection).count).prefix { $0 != "@" }, radix: 16)
    }

    /// The create of the conflict's own record. A set that has outgrown a value is left out. The values are
    /// defaults, so that a node which finds the conflict late does not undo its dismissal.
    package func create(forMilliseconds life: Int64) -> RecordWrite {
        let values: [FieldValue] = [
            FieldValue(.string(key.text.string)), FieldValue(tag: FieldType.string.rawValue, bytes: field), lost, kept,
            FieldValue(.integer(Int64(bitPattern: stamp.time.rawValue))),
            FieldValue(.integer(Int64(bitPattern: stamp.origin.rawValue))), ownership.owner, ownership.team,
        ]
        var write: RecordWrite = RecordWrite(.create, ownKey)
        // Finders may have met different versions. Each writes all fields, so that one finder's values win together.
        write.defaults = zip(Self.names, values).map { ($0, $1.bytes.count <= FieldValue.maxBytes ? $1 : .null) }
        if ownership.owner != .null { write.defaults.append((Self.ownerFieldName, ownershipFields.owner)) }
        if ownership.team != .null { write.defaults.append((Self.teamFieldName, ownershipFields.team)) }
        if isAssignment { write.defaults.append((Self.assignmentName, FieldValue(.boolean(true)))) }
        var stamps: [UInt8] = []
        for stamp in seen { stamp.append(to: &stamps) }
        write.defaults.append((Self.seenName, FieldValue(tag: 0, bytes: stamps[...])))
        write.timeToLive = .milliseconds(life)
        return write
    }

    /// Blanks the conflict's own record, which stays until it expires. After a delete, a late finder would create it again.
    package var dismissal: RecordWrite { RecordWrite(.patch, ownKey, [0, 2, 3, 6, 7].map { (Self.names[$0], .null) }) }

    /// Deletes the own record of a conflict that has turned out to be none. Another finder may know better, and list it again.
    static func withdrawal(of own: UserRecord, by node: NodeID, forSiteReceipt: Bool = false) -> UserRecord {
        let tombstone: UserRecord = own.swept(by: node).naming(deleter: withdrawer)
        return forSiteReceipt ? tombstone.naming(deleter: siteWithdrawer) : tombstone
    }

    /// Whether the conflict of a shared record was withdrawn because of a site's receipt. Other sites never get that
    /// receipt. If they listed the conflict again, the hub would withdraw it again, and so on.
    static func isWithdrawnForSiteReceipt(_ own: UserRecord) -> Bool { own.isDeleted(by: siteWithdrawer) }

    /// Whether a conflict's own record is such a tombstone.
    package static func isWithdrawn(_ own: UserRecord?) -> Bool { own?.isDeleted(by: withdrawer) == true }

    /// The `stamp` in a conflict's own record, dismissed or not.
    package static func lostStamp(in record: UserRecord) -> Stamp {
        Stamp(
            time: HybridTime(rawValue: UInt64(bitPattern: record[names[4]].count)),
            origin: NodeID(UInt64(bitPattern: record[names[5]].count)))
    }
}

extension Conflict {
    /// Reads a conflict's own record; `nil` for a dismissed one, and for any other.
    package init?(_ record: UserRecord) {
        guard Self.isKey(record.key) else { return nil }
        let values: [FieldValue] = Self.names.map { record[$0] }
        guard case .string(let text)? = values[0].content else { return nil }
        self.init(
            key: RowKey(.record, ByteString(text)), field: values[1].bytes, lost: values[2], kept: values[3],
            stamp: Self.lostStamp(in: record), isAssignment: record[Self.assignmentName] != .null)
        var reader = ByteReader(record[Self.seenName].bytes)
        while let stamp = try? Stamp(from: &reader) { seen.append(stamp) }
        // A finder of 0.4.0 writes no owner, and its values beat the defaults.
        if record.fields.shown(Self.names[0])?.stamp == .least {
            ownership = Ownership(owner: values[6], team: values[7])
            ownershipFields = Ownership(of: record, owner: Self.ownerFieldName, team: Self.teamFieldName)
        }
    }
}
