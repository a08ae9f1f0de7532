internal import ACSMembership
internal import Keys
internal import Transport

/// Answers requests about this node's keyring, one at a time. A changed ring is saved first, then the transport gets
/// it, and then the request is answered. Later requests wait meanwhile.
struct KeyResponder: Sendable {
    /// A request, and its sender.
    enum Turn: Sendable {
        case local(KeyRequest, KeyPoll.Call)
        case peer(KeyRequest, ExchangeID, PeerAddress, sealing: KeyName)
        case serf(SerfKeyRequest)
    }

    /// The outcome of a request of this node to itself.
    typealias LocalAnswer = (KeyPoll.Call, KeyMember.Outcome)

    /// The most requests that wait for their turn.
    static let maxWaiting = 256

    /// The last unknown key that a member seals with.
    private(set) var lacked: KeyName?
    private var holder: KeyHolder
    private var file: KeyringFile
    private let configured: Keyring
    private var waiting: [Turn] = []
    /// The turn whose save is under way, and the state after a good save.
    private var saving: (turn: Turn, holder: KeyHolder, file: KeyringFile)?

    init(_ configuration: KeyConfiguration) {
        (holder, file, configured) = (KeyHolder(configuration), configuration.file, configuration.configured)
    }

    var ring: Keyring { file.ring }
    var hasWork: Bool { !waiting.isEmpty && saving == nil }
    var occupancy: Occupancy { Occupancy("requests about keys", waiting.count, limit: Self.maxWaiting) }

    /// Returns `false` if too many requests wait.
    mutating func enqueue(_ turn: Turn) -> Bool {
        guard waiting.count < Self.maxWaiting else { return false }
        waiting.append(turn)
        return true
    }

    /// Answers the oldest request, or begins to save its change. Requires `hasWork`.
    mutating func takeTurn(_ out: inout [KeyEngine.Effect]) -> LocalAnswer? {
        let turn = waiting.removeFirst()
        let request: KeyRequest
        switch turn {
        case .local(let asked, _): request = asked
        case .peer(let asked, _, let peer, let sealing):
            request = asked
            // A member that seals with a removed key is behind. The operator must not bring that key back.
            guard !file.knows(sealing), lacked != sealing else { break }
            lacked = sealing
            out.append(.node(.emit(.keys(.lacking(sealing, ring: ring.names, peer: peer)))))
        case .serf(let asked):
            guard let change = change(for: asked, &out) else { return nil }
            request = .change(change, ticket: holder.take(.claim).ticket)
        }
        var next = holder
        let answer = next.take(request)
        guard next.ring != ring else {
            holder = next
            return reply(answer, to: turn, &out)
        }
        let changed = file.replacing(next.ring, configured: configured)
        saving = (turn, next, changed)
        out.append(.node(.saveKeys(changed)))
        return nil
    }

    /// Ends the turn whose save was under way. After a failed save the keys stay as they are.
    mutating func saved(isDone: Bool, _ out: inout [KeyEngine.Effect]) -> LocalAnswer? {
        guard let next = saving.take() else { return nil }
        if isDone {
            (holder, file, lacked) = (next.holder, next.file, nil)
            out += [.node(.setKeys(ring)), .node(.emit(.keys(.changed(ring.names))))]
        }
        return reply(holder.answer(objecting: isDone ? nil : .cannotSave), to: next.turn, &out)
    }

    private func reply(_ answer: KeyAnswer, to turn: Turn, _ out: inout [KeyEngine.Effect]) -> LocalAnswer? {
        switch turn {
        case .local(_, let call): return (call, .answered(answer))
        case .peer(_, let id, _, _): out.append(.answer(id, answer))
        case .serf(let request):
            out.append(.serf(.answer(request, keys: [], objection: answer.objection.map { "this node \($0)" })))
        }
        return nil
    }

    /// The change that `serf keys` asks for. `nil`: there is none to make, and the request has its answer.
    private func change(for request: SerfKeyRequest, _ out: inout [KeyEngine.Effect]) -> KeyChange? {
        func object(_ reason: String) {
            out.append(.serf(.answer(request, keys: [], objection: "this node \(reason)")))
        }
        switch (request.action, try? ClusterKey(request.key)) {
        case _ where ring.acceptsClear:
            out.append(.serf(.refuse(request, objection: "this node \(KeyAnswer.Objection.acceptsClear)")))
        case (.list, _): out.append(.serf(.answer(request, keys: ring.keys.map(\.base64), objection: nil)))
        case (_, nil): object("takes only keys of \(ClusterKey.byteCount) bytes")
        // The request may be a recorded one, and the key may have been removed for a leak.
        case (.install, let key?) where file.knows(KeyName(of: key)) && !ring.names.contains(KeyName(of: key)):
            object("has removed this key; only 'keys add' brings it back")
        case (.install, let key?): return .add(key)
        case (.use, let key?): return .use(KeyName(of: key))
        case (.remove, let key?): return .remove(KeyName(of: key))
        }
        return nil
    }
}
