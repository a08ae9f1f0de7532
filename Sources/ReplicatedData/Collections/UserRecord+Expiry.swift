package import Transport

/// How long a record lives after a write.
package enum TimeToLive: Hashable, Sendable {
    case never
    case milliseconds(Int64)

    /// In milliseconds; `.max` for `never`.
    package var length: Int64 { if case .milliseconds(let count) = self { count } else { .max } }

    /// By so many milliseconds, a stamp may differ from the time from which its write has counted this life.
    package static func tolerance(ofMilliseconds life: Int64) -> Int64 { min(6_000, max(500, life / 10)) }

    /// The field that a write at this time adds. If the time turns out to be slow, an `ExpiryShift` moves it.
    package func field(at wall: WallReading) -> (name: ArraySlice<UInt8>, value: FieldValue) {
        guard case .milliseconds(let duration) = self else { return (UserRecord.expiryName, .null) }
        let time = min(max(wall.milliseconds, 0) + wall.expiryLead + duration, Row.createdRange.upperBound)
        return (UserRecord.expiryName, FieldValue(.timestamp(milliseconds: time)))
    }
}

/// What a write tells of the expiry that it sets. An expiry without a note comes from the declaration.
///
/// A note is a register that is always null, so that no read shows it, on a node of any release. Only its stamp counts.
package enum ExpiryNote: String, CaseIterable, Sendable {
    /// The write has chosen the expiry, and has asked that users' writes leave it alone.
    case pinned
    /// The write has chosen the expiry, so no change of the declaration moves it.
    case chosen

    private static let pinName: ArraySlice<UInt8> = ArraySlice("acs_expiry_pin".utf8)
    private static let choiceName: ArraySlice<UInt8> = ArraySlice("acs_expiry_choice".utf8)

    /// What the write adds to its values.
    package var register: RecordWrite.Value { (self == .pinned ? Self.pinName : Self.choiceName, .null) }
}

/// The time of expiry is a field, and merges like any other. See the design of replication, "Expiry".
extension UserRecord {
    /// No declaration can have this name.
    package static let expiryName: ArraySlice<UInt8> = ArraySlice("_expires".utf8)

    /// That of the last write of the expiry.
    package var expiryNote: ExpiryNote? {
        let written: Stamp = fields.shown(Self.expiryName)?.stamp ?? .least
        return ExpiryNote.allCases.first { note in fields.shown(note.register.name).map { $0.stamp >= written } == true
        }
    }

    /// Whether an amendment of the expiry is all that tells this version from `old`.
    package func onlyExtends(_ old: UserRecord) -> Bool {
        guard fields.shown(Self.expiryName)?.stamp.origin.isOfAmendments == true, presence == old.presence else {
            return false
        }
        let isOther: (Field) -> Bool = { $0.name != Self.expiryName }
        return entries == old.entries && fields.filter(isOther) == old.fields.filter(isOther)
    }

    /// The time of expiry in these plain registers.
    static func expiry(in fields: [Field]) -> Int64? {
        guard case .timestamp(let time)? = fields.shown(expiryName)?.value.content else { return nil }
        return time
    }

    /// Whether clients see the record at this wall time.
    package func isAlive(at milliseconds: @autoclosure () -> Int64) -> Bool {
        !isDeleted && expiresAtMilliseconds.map { $0 > milliseconds() } != false
    }

    /// Whether the last copy of this record is worth keeping. One wrong clock must not end it. Nobody can restore
    /// a receipt.
    package func mayBeAlive(at wall: WallReading) -> Bool {
        !Receipt.isKey(key) && isAlive(at: wall.isAgreed ? wall.confirmedMilliseconds : .min)
    }

    /// The tombstone of an expired record. It has the least stamp that ends the record, so it ends no later create.
    package func swept(by node: NodeID) -> UserRecord {
        deleted(at: Stamp(time: latestStamp.time.successor, origin: node))
    }

    /// The time that a create has to follow which takes the place of this tombstone, or of this expired record.
    package var timeBeforeCreate: HybridTime { isDeleted ? latestStamp.time : latestStamp.time.successor }
}
