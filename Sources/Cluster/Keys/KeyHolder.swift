internal import Keys

/// The keyring of one node, and the rules by which it changes. A value without I/O.
struct KeyHolder: Sendable {
    private(set) var ring: Keyring
    private var ticket: UInt64
    private let isFixed: Bool
    private let hasTickets: Bool

    init(_ configuration: KeyConfiguration) {
        (ring, ticket) = (configuration.file.ring, configuration.firstTicket)
        (isFixed, hasTickets) = (configuration.isFixed, configuration.hasTickets)
    }

    /// Carries out a request. The caller must save a changed ring before it sends the answer.
    mutating func take(_ request: KeyRequest) -> KeyAnswer {
        switch request {
        case .look: break
        case .claim: if hasTickets { ticket &+= 1 }
        case .change(let change, let shown):
            do { ring = try changed(by: change, hasTicket: shown == ticket) } catch { return answer(objecting: error) }
        }
        return answer(objecting: nil)
    }

    func answer(objecting objection: KeyAnswer.Objection?) -> KeyAnswer {
        KeyAnswer(names: ring.names, ticket: ticket, objection: objection)
    }

    private func changed(by change: KeyChange, hasTicket: Bool) throws(KeyAnswer.Objection) -> Keyring {
        // Only a node that refuses clear messages knows that a request comes from a member.
        guard !ring.acceptsClear else { throw .acceptsClear }
        guard !isFixed else { throw .fixedKey }
        var entries = ring.entries
        let index = ring.names.firstIndex(of: change.name)
        switch change {
        case .add(let key): if !ring.keys.contains(key) { entries.append(.sealed(key)) }
        case .use:
            guard let index else { throw .lacksKey }
            guard hasTicket || index == 0 else { throw .overtaken }
            entries.insert(entries.remove(at: index), at: 0)
        case .remove:
            guard let index else { break }
            guard index > 0 else { throw .sealsWithKey }
            guard hasTicket else { throw .overtaken }
            entries.remove(at: index)
        }
        guard let changed = Keyring(entries) else { throw .noRoom }
        return changed
    }
}

extension KeyAnswer.Objection: CustomStringConvertible {
    /// The words that follow the member's name.
    var description: String {
        switch self {
        case .acceptsClear: "accepts clear messages, so only its configuration can change its keys"
        case .fixedKey: "has a transport that cannot change its key"
        case .noRoom: "has \(Keyring.maxCount) keys, or another key of this name"
        case .lacksKey: "lacks the key"
        case .sealsWithKey: "still encrypts with the key"
        case .overtaken: "was restarted, or takes part in another change"
        case .cannotSave: "cannot write its keyring file"
        }
    }
}
