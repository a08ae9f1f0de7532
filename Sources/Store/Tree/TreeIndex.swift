internal import ACSReplicatedData

/// The hash tree over all rows, and the references of the rows in each bucket. The store keeps it in memory: up to 2 MB,
/// and about 3.5 bytes per row. A value: do not keep a copy for longer than one read.
struct TreeIndex {
    /// A row in the tree: its digest, and its reference.
    struct Entry {
        let digest: RowDigest
        let reference: RowReference
    }

    /// Two sums over a set of entries. They differ if a row, its bucket or its reference differs.
    struct Totals: Equatable {
        fileprivate var hashes: UInt128 = 0
        fileprivate var places: UInt64 = 0

        mutating func add(_ entry: Entry) {
            hashes &+= entry.digest.rowHash
            places &+= Self.place(entry.reference, entry.digest.bucket)
        }

        mutating func subtract(_ entry: Entry) {
            hashes &-= entry.digest.rowHash
            places &-= Self.place(entry.reference, entry.digest.bucket)
        }

        fileprivate static func place(_ reference: RowReference, _ bucket: UInt16) -> UInt64 {
            UInt64(bitPattern: reference.rawValue) &* (UInt64(bucket) + 1)
        }
    }

    private(set) var tree = HashTree()
    private(set) var sites = SiteTrees()
    private var lists = BucketArray(repeating: ReferenceList())
    private(set) var totals = Totals()
    /// Number of todos, without tombstones.
    private(set) var todoCount = 0
    /// Number of records, without tombstones.
    private(set) var recordCount = 0

    private mutating func count(_ reference: RowReference, _ step: Int) {
        switch reference.space {
        case .todos: todoCount += step
        case .records: recordCount += step
        case .tombstones, .recordTombstones: break
        }
    }

    mutating func insert(_ entry: Entry) {
        tree.insert(entry.digest)
        sites.insert(entry.digest)
        lists[entry.digest.bucket].append(entry.reference)
        totals.add(entry)
        count(entry.reference, 1)
    }

    /// Does nothing if the row is not in the tree. A saved tree may lack a row until `TreeProof` has noticed that.
    mutating func remove(_ entry: Entry) {
        guard lists[entry.digest.bucket].remove(entry.reference) else { return }
        tree.remove(entry.digest)
        sites.remove(entry.digest)
        totals.subtract(entry)
        count(entry.reference, -1)
    }

    mutating func apply(_ change: RowChange) {
        if let old = change.old, let new = change.new, old.reference == new.reference,
            old.digest.keyHash == new.digest.keyHash
        {
            // An update leaves the list of the bucket as it is.
            tree.insert(new.digest)
            tree.remove(old.digest)
            sites.insert(new.digest)
            sites.remove(old.digest)
            totals.add(new)
            totals.subtract(old)
        } else {
            if let old = change.old { remove(old) }
            if let new = change.new { insert(new) }
        }
    }

    /// The first bucket from `start` on that has rows.
    func firstUsedBucket(from start: Int) -> UInt16? {
        guard tree.count > 0 else { return nil }
        return (start..<HashTree.bucketCount).first { !lists[UInt16($0)].isEmpty }.map { UInt16($0) }
    }

    /// In no order.
    func references(bucket: UInt16) -> [RowReference] { lists[bucket].all }

    /// The references as `ReferenceList` encodes them; empty for a bucket without rows.
    func encodedReferences(bucket: UInt16) -> [UInt8] { lists[bucket].bytes }

    /// Fills an empty bucket with its saved sum and its `encodedReferences`.
    mutating func restore(bucket: UInt16, sum: UInt128, references: [UInt8]) {
        var (count, todos, records, places) = (0, 0, 0, UInt64(0))
        lists[bucket] = ReferenceList(references) { reference in
            count += 1
            if reference.space == .todos { todos += 1 } else if reference.space == .records { records += 1 }
            places &+= Totals.place(reference, bucket)
        }
        tree.add(sum, ofRows: count, to: bucket)
        todoCount += todos
        recordCount += records
        totals.hashes &+= sum
        totals.places &+= places
    }

    /// Takes the saved sums of a site's rows. Its buckets have these rows already.
    mutating func restore(site: SiteID, rowCount: Int, sums: [(bucket: UInt16, sum: UInt128)]) {
        // Only the whole site has a count.
        for (index, saved) in sums.enumerated() {
            sites.add(saved.sum, ofRows: index == 0 ? rowCount : 0, to: saved.bucket, of: site)
        }
    }
}
