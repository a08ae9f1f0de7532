internal import ACSMembership
internal import Transport

extension Connection {
    /// The saved members, sorted by name. Rows with an unreadable address are left out.
    func knownMembers() throws(StoreError) -> [KnownMember] {
        let select = try Statement("SELECT name, node_id, address FROM members ORDER BY name", on: self)
        var members: [KnownMember] = []
        while try select.step() {
            guard let address = PeerAddress(select.text(2)) else { continue }
            members.append(
                KnownMember(
                    name: select.text(0), nodeID: select.isNull(1) ? nil : NodeID(select.unsigned(1)),
                    address: address))
        }
        return members
    }

    /// Runs within the caller's transaction.
    func replaceKnownMembers(with members: [KnownMember]) throws(StoreError) {
        try execute("DELETE FROM members")
        let insert = try Statement("REPLACE INTO members (name, node_id, address) VALUES (?1, ?2, ?3)", on: self)
        for member in members { try insert.run(member.name, member.nodeID?.rawValue, member.address.description) }
    }
}
