internal import Transport

/// The traces of a create with an `IdempotencyKey`. They are null registers, so no read shows them. See DESIGN.md,
/// "Repeated requests".
extension UserRecord {
    private static let creationPrefix: [UInt8] = Array("acs_key_".utf8)

    /// A register of this name dates the first `PUT` to such a record. Had the create been left out, that would have made it.
    static let putName: ArraySlice<UInt8> = ArraySlice("acs_put".utf8)

    /// A register of this name marks the life that a keyed request has begun.
    static func creationName(of fingerprint: UInt64) -> ArraySlice<UInt8> {
        (creationPrefix + fingerprint.hexText.utf8)[...]
    }

    /// The latest life that this request has begun.
    func creation(by fingerprint: UInt64) -> Stamp? { fields.shown(Self.creationName(of: fingerprint))?.life }

    /// One register for each keyed request that has begun a life.
    var creations: [Field] { fields.filter { $0.stamp == .least && $0.name.starts(with: Self.creationPrefix) } }

    /// Whether a `PUT` has to write the register with `putName`.
    var awaitsPut: Bool { !creations.isEmpty && fields.shown(Self.putName) == nil }
}
