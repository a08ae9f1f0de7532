import Transport

@testable import ACSMembership

extension MembershipEngine {
    /// A node in a settled cluster, in which `members` are confirmed and alive. Entries that could not be members (this
    /// node, unusable names) are left out.
    init(
        configuration: MembershipConfiguration = MembershipConfiguration(), local: LocalMember,
        joinedWith members: [AliveBody],
        seed: UInt64, at now: EngineInstant = .zero
    ) {
        self.init(configuration: configuration, local: local, seed: seed, at: now)
        for alive in members where alive.node != local.name && table.slot(named: alive.node) == nil {
            guard let versions = ProtocolVersions(bytes: alive.versions), LocalMember.isUsable(name: alive.node) else {
                continue
            }
            var record = MemberRecord(alive, versions: versions, at: now)
            record.isConfirmed = true
            _ = table.insert(record, in: .live, using: &generator)
        }
    }

    /// Number of entries in the queue or table with that name; -1 if there is none.
    func occupancy(of name: String) -> Int { occupancy.first { $0.name == name }?.count ?? -1 }
}
