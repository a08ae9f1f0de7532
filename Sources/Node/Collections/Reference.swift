package import ACSNodeConfiguration
package import ACSStore

/// A field with `references`, and what one caller may read of the collection or view that it refers to.
package struct Reference: Sendable {
    /// The referring field.
    package let column: CollectionLayout.Column
    let target: CollectionDeclaration
    /// `nil`: the caller may read no record.
    var readable: RecordSelection?
    /// Whether an owner field refers to a collection with one record for each owner.
    let joinsOwners: Bool

    /// `column` is a field of `source`. `readable` selects the records of `target` that the caller may read.
    package init(
        _ column: CollectionLayout.Column, of source: CollectionDeclaration, to target: CollectionDeclaration,
        readable: RecordSelection?
    ) {
        self.column = column
        self.target = target
        self.readable = readable
        joinsOwners = column == source.owner && target.owner != nil && target.soleKey == target.owner
    }

    /// Whether both the id and the key of a record name it.
    package var hasTwoSpellings: Bool { target.soleKey != nil && !joinsOwners }
}
