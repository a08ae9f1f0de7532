package import Transport

extension Roster {
    /// The roster with which a cluster begins. `founder` has left it: a former replica tells a node that the operator looks
    /// after the roster, so the node waits for `members` and not for its seeds.
    package init(members: [Replica], founder: NodeID) {
        self.init()
        for member in members { admit(member) }
        retire(founder)
    }
}
