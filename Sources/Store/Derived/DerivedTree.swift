/// The saved copy of the Merkle tree. `TreeProof` and `Scrub` compare the tree in memory with the rows.
enum DerivedTree: DerivedData {
    static func condition(tables: String) -> String { "name = 'tree'" }

    static func verify(_ inspection: Inspection) throws(StoreError) -> [DerivedPart] {
        try inspection.parts(of: .tree) { (_, connection) throws(StoreError) in try SavedTree.isSound(connection) }
    }

    static func rebuild(_ part: DerivedPart, in transaction: inout Transaction) throws(StoreError) {
        try transaction.database.connection.recreate(part)
        transaction.state.tree.noteLostCopy()
    }

    /// The tree has only hashes.
    static func purge(_ collection: String, in transaction: inout Transaction) throws(StoreError) {}
}
