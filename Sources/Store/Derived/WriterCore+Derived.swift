extension WriterCore {
    /// As `Store.verifyDerivedData`, but writes wait meanwhile. Returns whether there was anything to rebuild.
    @discardableResult
    func verifyDerivedData(_ kinds: [DerivedKind] = DerivedKind.allCases) throws(StoreError) -> Bool {
        var hasRebuilt: Bool = try rebuild(PageCheck.parts(Inspection(database.files)))
        for kind in kinds where try rebuild(kind.data.verify(Inspection(database.files))) { hasRebuilt = true }
        return hasRebuilt
    }

    /// The remedy for a write that has met damage. Returns whether there was anything to rebuild.
    func rebuildDerivedData(after error: StoreError) throws(StoreError) -> Bool {
        if try verifyDerivedData([.indexes]) { return true }
        // The other checks read through these, and the next remedy repairs them.
        guard try DerivedKeys.verify(Inspection(database.files)).isEmpty else { return false }
        // A write reads parts of a search index that no search reads.
        guard case .corrupt(_, SearchIndexes.damage) = error else { return try verifyDerivedData([.tables]) }
        return try rebuild(
            SearchIndexes.collections(database.connection).map {
                DerivedPart(kind: .search, name: SearchIndexes.name(of: $0))
            })
    }

    /// Returns `false` for no parts.
    func rebuild(_ parts: [DerivedPart]) throws(StoreError) -> Bool {
        guard !parts.isEmpty else { return false }
        database.connection.dropCache()
        try transact(Transaction.Options(sortsInFiles: true, rebuilt: parts, isRepair: true)) { _ in }
        // The next shrinking tries again to free the lost pages.
        if parts.contains(where: \.hasDamagedPages) { _ = try? database.shrink(isRepeated: false) }
        return true
    }
}

extension Transaction {
    /// The stage before all others, which might meet the damage.
    mutating func rebuildDerivedData() throws(StoreError) {
        for part in options.rebuilt {
            try part.kind.data.rebuild(part, in: &self)
            state.tables.isReconcileDue = true
            // The reading of all rows counts the indexes of keys.
            if part.isDamage, part.kind != .keys { changes.outside.damagedIndexes += 1 }
        }
    }

    mutating func purgeDerivedData(of collection: String) throws(StoreError) {
        for kind in DerivedKind.allCases { try kind.data.purge(collection, in: &self) }
    }
}
