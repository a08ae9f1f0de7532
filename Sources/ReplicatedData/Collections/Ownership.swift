/// Whose a record is. A merge never looks at this.
package struct Ownership: Hashable, Sendable {
    /// The value of the owner field; null without one.
    package var owner: FieldValue
    /// The value of the team field; null without one.
    package var team: FieldValue

    /// By default a record is nobody's.
    package init(owner: FieldValue = .null, team: FieldValue = .null) { (self.owner, self.team) = (owner, team) }

    /// Takes the stored names of the two fields.
    package init(of record: UserRecord, owner: ArraySlice<UInt8>?, team: ArraySlice<UInt8>?) {
        self.init(owner: owner.map { record[$0] } ?? .null, team: team.map { record[$0] } ?? .null)
    }

    /// What both agree on.
    package func intersection(_ other: Ownership) -> Ownership {
        Ownership(owner: owner == other.owner ? owner : .null, team: team == other.team ? team : .null)
    }
}
