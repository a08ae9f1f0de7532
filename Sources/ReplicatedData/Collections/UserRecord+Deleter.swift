internal import Transport

/// Who has deleted a record. See DESIGN.md, "Records".
extension UserRecord {
    private static let deleterPrefix: [UInt8] = Array("acs_deleter_".utf8)

    /// Whether this is the tombstone of a write with that `RecordWrite.deleter`.
    package func isDeleted(by deleter: String) -> Bool {
        isDeleted && fields.shown(Self.registerName(of: deleter)) != nil
    }

    /// This tombstone with a register that names its deleter. The register is null, so no read shows it. A later delete
    /// drops it.
    func naming(deleter: String) -> UserRecord {
        writing([Field(name: Self.registerName(of: deleter), value: .null, stamp: presence.stamp)])
    }

    /// The lives of all registers but those of a tombstone, which stay in the record after a concurrent create.
    package var livesOfCreates: [Stamp] {
        (fields + entries).filter { !$0.isOfNoLife }.map(\.life)
    }

    static func namesDeleter(_ register: Field) -> Bool { register.name.starts(with: deleterPrefix) }

    private static func registerName(of deleter: String) -> ArraySlice<UInt8> {
        (deleterPrefix + SipHash(key0: 0, key1: 0).hash(Array(deleter.utf8)).hexText.utf8)[...]
    }
}

extension UserRecord.Field {
    /// Whether a tombstone may have this register. Its life is then that of the delete.
    var isOfNoLife: Bool { UserRecord.namesDeleter(self) || StampAliases.isAlias(self) }
}
