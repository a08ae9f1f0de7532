/// The part of a write that depends on the stored record. The store asks within its transaction, on the writer's thread,
/// so no other write comes between the decision and the change.
package protocol WriteResolver: Sendable {
    /// Gives the write its final values, or throws its refusal. `living` is `nil` if there is no such record.
    func resolve(_ write: inout RecordWrite, over living: EncodedRow?) throws
    /// Whether the write also stamps its values over a record that it has written before.
    var writesEachRepeat: Bool { get }
}

extension WriteResolver {
    /// The safe answer: the write then leaves only after its sync.
    package var writesEachRepeat: Bool { false }
}

/// The error of a `WriteResolver`, on its way back to the caller. Each equals only itself.
package final class WriteRefusal: Hashable, Sendable {
    /// What the resolver has thrown.
    package let error: any Error

    init(_ error: any Error) { self.error = error }

    /// Compares identities.
    package static func == (left: WriteRefusal, right: WriteRefusal) -> Bool { left === right }

    package func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}
