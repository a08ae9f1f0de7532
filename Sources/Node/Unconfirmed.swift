internal import ACSReplicatedData
package import ACSReplication

/// The outcomes of writes that are on this node's disk, or an answer that was made of them. Only `Node.confirm` gives the
/// value out, so no caller can forget to wait for the replicas of its concerns.
///
/// All rows that the value tells of are in this node's stream already. See DESIGN.md, "Confirming a write".
package struct Unconfirmed<Value> {
    /// A wait that has ended before the writing task was resumed.
    typealias EarlyWait = (concerns: [WriteConcern], confirmation: Confirmation)

    fileprivate let value: Value
    fileprivate let earlyWait: EarlyWait?

    init(_ value: consuming Value, earlyWait: EarlyWait? = nil) {
        self.value = value
        self.earlyWait = earlyWait
    }

    /// Makes an answer before the wait, so that the records need not stay in memory during it. The caller has to call
    /// `Node.confirmWrites` before it passes on an error of `transform` that tells of the stored state.
    package func map<Answer, Failure>(_ transform: (Value) throws(Failure) -> Answer) throws(Failure)
        -> Unconfirmed<Answer>
    {
        Unconfirmed<Answer>(try transform(value), earlyWait: earlyWait)
    }
}

extension Unconfirmed where Value == [RecordOutcome] {
    /// Whether an earlier request with the same key has made the writes.
    package var isReplay: Bool { !value.replays.isEmpty }

    /// Whether this request has carried out atomic writes, as the first one with its key.
    package var isFirstSuccess: Bool { value.last?.isFailure == false && !isReplay }
}

extension Node {
    /// Waits until the replicas of the concerns have the writes, or for 5 s. It does not suspend if `write` has already
    /// waited for these concerns.
    package func confirm<Value>(_ written: consuming Unconfirmed<Value>, _ concerns: [ACSReplication.WriteConcern])
        async throws(NodeError) -> (value: Value, confirmation: Confirmation)
    {
        if let early = written.earlyWait, early.concerns == concerns { return (written.value, early.confirmation) }
        return (written.value, try await confirmWrites(concerns))
    }

    /// The same for a caller that needs no token, and so waits for nothing if it has no concern.
    func confirmWithoutToken<Value>(_ written: Unconfirmed<Value>, _ concerns: [ACSReplication.WriteConcern]) async -> (
        value: Value, end: Wait.End
    ) {
        guard !concerns.isEmpty else { return (written.value, Wait.End(.met)) }
        // The write is done also if the node stops meanwhile.
        let end: Wait.End? = try? await confirm(written, concerns).confirmation.end
        return (written.value, end ?? Wait.End(.timedOut))
    }
}
