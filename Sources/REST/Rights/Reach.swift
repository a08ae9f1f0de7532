internal import ACSReplicatedData

/// The records to which a caller has one right.
enum Reach: Equatable, Sendable {
    /// The caller lacks the right.
    case nothing
    /// Those of this owner, and those of these teams. For the caller, no others exist.
    case confined(owner: FieldValue?, teams: [FieldValue])
    case all

    var isConfined: Bool { if case .confined = self { true } else { false } }

    func contains(_ record: Ownership) -> Bool {
        switch self {
        case .nothing: false
        case .confined(let owner, let teams): record.owner == owner || teams.contains(record.team)
        case .all: true
        }
    }

    func isSuperset(of other: Reach) -> Bool {
        guard case .confined(let owner, let teams) = self, case .confined(let otherOwner, let otherTeams) = other else {
            return self == .all || other == .nothing
        }
        return (otherOwner == nil || otherOwner == owner) && Set(teams).isSuperset(of: otherTeams)
    }

    /// The same for equal values, and different for all others.
    var bytes: [UInt8] {
        guard case .confined(let owner, let teams) = self else { return self == .all ? [] : [0xfd] }
        // No text of UTF-8 has these bytes.
        return (owner.map { [0xfe] + $0.bytes } ?? []) + teams.flatMap { [0xff] + $0.bytes } + [0xfc]
    }
}
