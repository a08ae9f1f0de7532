internal import ACSMembership
internal import ACSReplication

extension Absence {
    /// What faulty links tell of the replicas, by name. An unnamed seed with another transport or key may be any of them.
    static func known(of replicas: [String], by faults: [MemberLink]) -> [String: Absence] {
        var known: [String: Absence] = [:]
        if let seed = faults.first(where: { !$0.isNamed }) {
            for name in replicas { known[name] = Absence(seed.state) }
        }
        for link in faults { known[link.name] = Absence(link.state) }
        return known
    }

    private init(_ state: MemberLink.State) {
        self =
            switch state {
            case .otherTransport: .otherTransport
            case .otherKey: .otherKey
            case .direct, .onlyTCP, .publisherOutOfReach, .throughOthers: .oneWay
            }
    }
}
