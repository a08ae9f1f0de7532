internal import ACSMembership
internal import ACSReplication

extension Absence {
    /// What faulty links tell of the replicas, by name. An unnamed seed with another transport may be any of them.
    static func known(of replicas: [String], by faults: [MemberLink]) -> [String: Absence] {
        var known: [String: Absence] = [:]
        if faults.contains(where: { !$0.isNamed }) { for name in replicas { known[name] = .otherTransport } }
        for link in faults {
            known[link.name] =
                switch link.state {
                case .otherTransport: .otherTransport
                case .throughOthers: .throughOthers
                case .direct, .onlyTCP, .publisherOutOfReach: .oneWay
                }
        }
        return known
    }
}
