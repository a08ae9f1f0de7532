internal import ACSAPIValues
internal import ACSReplicatedData
internal import ACSReplication

extension RecordCollection {
    /// The same collection, for one write that counts once however often you repeat it, on whichever node.
    ///
    /// ```swift
    /// try await products.withIdempotencyKey(sale.id).update("tea", set: ["stock": Node.FieldOperation.add(-2)])
    /// ```
    ///
    /// For a week, a repeat on a node that has the first write writes nothing, and returns the record as it is now. If
    /// that is gone, the repeat throws ``NodeError/Code/notFound``. Another write with the same key throws
    /// ``NodeError/Code/invalid``, but all closures for one id count as the same write. A ``Node/Batch`` takes a key of its own.
    ///
    /// - Parameter key: 1 to 255 characters of printable ASCII that you choose anew for each write.
    public func withIdempotencyKey(_ key: String) -> RecordCollection {
        var keyed: RecordCollection = self
        keyed.idempotencyKey = key
        return keyed
    }

    /// The outcomes of a call that has been made before, once its concern is met. For the calls that read before they write.
    func replay(of call: CallDescription, _ concern: Node.WriteConcern?) async throws(NodeError) -> [RecordOutcome]? {
        guard let idempotencyKey else { return nil }
        let key: IdempotencyKey = try CallDescription.key(idempotencyKey, for: [call])
        guard let known = try await node.replay(of: key, if: { !$0.replays.isEmpty }) else { return nil }
        let (outcomes, confirmation): ([RecordOutcome], Confirmation) = try await node.confirm(known, concerns(concern))
        if let end = confirmation.end, end.cause != .met { throw .tooFewReplicas(end.replicaCount) }
        return outcomes
    }
}

extension RecordWrite.Action {
    /// A part of the hash of a key, so it must never change.
    var callName: String {
        switch self {
        case .create: "create"
        case .put, .sync: "put"
        case .patch: "update"
        case .upsert: "upsert"
        case .restore: "undo"
        case .compact: "compact"
        case .delete: "delete"
        }
    }
}

/// What identifies a call of the library, as method, path and body do for a request.
struct CallDescription: Sendable {
    /// No caller of the REST API has this name.
    private static let caller: String = "library"

    var name: String
    let collection: String
    var id: String?
    var body = JSONObject()
    var expires: Node.Expiry?
    var version: String?

    private var json: JSONValue {
        let texts: [String?] = [name, collection, id, expires?.text, version]
        return .array(texts.map { $0.map(JSONValue.string) ?? .null } + [.object(body)])
    }

    /// The key for these calls in one transaction.
    static func key(_ text: String, for calls: [CallDescription]) throws(NodeError) -> IdempotencyKey {
        guard IdempotencyKey.isValid(text) else {
            throw NodeError(faults: [
                RequestFault(message: "expected \(IdempotencyKey.expectation)", location: NodeError.keyLocation)
            ]
            )
        }
        return IdempotencyKey(text, of: caller, request: .array(calls.map(\.json)))
    }
}
