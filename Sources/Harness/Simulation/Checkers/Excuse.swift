internal import ACSReplicatedData
internal import Transport

/// A limit that the manual tells users. It is the only reason for which a checker lets an acknowledged write go.
package enum Excuse: String, Sendable, CaseIterable {
    case lostDisk = "lost disk"
    case damage
    case oldFile = "old file"
    case snapshot
    case rescued
    case unknownCreate = "unknown create"
    case wrongClock = "wrong clock"
    case evictedRenewal = "evicted renewal"
    case secondCreate = "second create"
    case partOfBatch = "part of a batch"
    case collectedDelete = "collected delete"
    case replicaCount = "replica count"
    case forgottenWrite = "forgotten write"
    case forgottenRenewal = "forgotten renewal"

    /// The words of the manual. A test looks for them there.
    package var limit: (page: String, words: String) {
        switch self {
        case .lostDisk: ("README.md", "It is lost if that disk fails before the write is replicated.")
        case .damage: ("docs/concurrent-writes.md", "A sync token promises nothing after damage to a disk")
        case .oldFile:
            ("docs/concurrent-writes.md", "or for a node that was put back to an older copy of its own file")
        case .snapshot: ("docs/troubleshooting.md", "deleted records, which the snapshot has brought back")
        case .rescued:
            ("docs/cluster.md", "rescued if the cluster deleted a later record or todo from the same node")
        case .unknownCreate:
            (
                "docs/cluster.md",
                "even if the cluster has deleted and garbage-collected another record or todo with its id"
            )
        case .wrongClock: ("README.md", "With wrong clocks, the earlier of two concurrent edits may win")
        case .evictedRenewal: ("docs/collections.md", "The cluster does not wait for an evicted node")
        case .secondCreate:
            ("docs/concurrent-writes.md", "the later create stays, and the earlier record is")
        case .collectedDelete:
            ("docs/rare-cases.md", "An evicted node's write to a record that the cluster has deleted")
        case .replicaCount:
            ("docs/concurrent-writes.md", "can count too many replicas, or take too few for a majority")
        case .forgottenWrite: ("docs/rare-cases.md", "can replace a write that it has forgotten without a conflict")
        case .forgottenRenewal: ("docs/collections.md", "can make the cluster miss a renewal")
        case .partOfBatch: ("docs/api.md", "Peers can keep a part of a batch if the node that took it is lost")
        }
    }
}

/// Which keys and databases a fault has touched, and which writes the checkers have let go for that.
struct ExcuseLedger {
    /// A write, by its key and its stamp.
    struct Write: Hashable {
        let key: ByteString
        let stamp: Stamp
    }

    /// The keys that a database has forgotten while it kept its id. It vouches for writes that it lacks.
    var forgottenKeys: [ByteString: Excuse] = [:]
    /// The records that a sweep has ended although it should not.
    var sweptKeys: [ByteString: Excuse] = [:]
    /// The databases that were damaged, copied, or put back to an earlier state.
    var unreliable: [NodeID: Excuse] = [:]
    /// The databases that were thrown away without a hand-over.
    var lost: Set<NodeID> = []
    /// The writes that one database was left with when another one was thrown away.
    var lastCopies: Set<Write> = []
    private(set) var exempted: [Write: Excuse] = [:]

    /// The number of acknowledged writes that each excuse has exempted.
    var counts: [Excuse: Int] { exempted.values.reduce(into: [:]) { $0[$1, default: 0] += 1 } }

    /// The first excuse of a write stays.
    mutating func exempt(_ write: Write, _ excuse: Excuse) { exempted[write] = exempted[write] ?? excuse }

    func isRewound(_ node: NodeID) -> Bool { unreliable[node] == .oldFile }
}

extension EncodedRow {
    /// The latest write that the row shows.
    var latestWrite: ExcuseLedger.Write { ExcuseLedger.Write(key: key.text, stamp: header.latestStamp) }

    /// Whether this row has all that `other` has, or later writes, or was created after its expiry.
    func includes(_ other: EncodedRow) -> Bool {
        guard bytes != other.bytes, case let merged = merged(with: other), merged.body != body else { return true }
        if let record, let merged = merged.record, record.lacksOnlyIdleRemovals(of: merged) { return true }
        guard let record, !record.isDeleted, let expiry = other.record?.expiresAtMilliseconds else { return false }
        return record.presence.stamp > other.header.presenceStamp && expiry <= record.presence.stamp.time.milliseconds
    }
}

extension UserRecord {
    /// Whether `merged` has nothing more than removals of elements that this compacted record does not show anyway. A later
    /// removal of the element may have replaced such a one, and then gone in a compaction.
    fileprivate func lacksOnlyIdleRemovals(of merged: UserRecord) -> Bool {
        hasNotes && merged.showsSame(as: self) && (merged.presence, merged.since) == (presence, since)
            && merged.fields == fields && merged.marks == marks
            && Set(merged.entries).symmetricDifference(entries).allSatisfy { !$0.isNote && $0.value == .null }
    }
}

extension World {
    /// A promise about this write is broken. That is a violation, unless there is an excuse.
    func violate(_ checker: Violation.Checker, _ detail: String, of row: EncodedRow, unless excuse: Excuse?) {
        guard let excuse else { return violate(checker, detail) }
        say("excused by \(excuse.rawValue): \(detail)")
        excuses.exempt(row.latestWrite, excuse)
    }

    /// The database `lost` is thrown away or damaged. The checkers no longer expect the writes that it alone holds.
    func exempt(_ lost: any Replica, of index: Int, replacement: (any Replica)? = nil) {
        let node: SimulatedNode = nodes[index]
        node.discardedAt = now
        noteLoss(of: node)
        noteRescues(among: lost.sortedRows, on: node)
        excuses.lost.insert(node.nodeID)
        (lastTimes[index], lastStarts[index]) = (nil, nil)
        exemptRows(of: lost, on: node, replacement: replacement)
    }

    /// A power cut has taken the last commits of a node with `synchronous: normal`. Only their rows are excused. Its
    /// stamps and starts still have to grow, and garbage collection has to hold.
    func exempt(unsynced committed: any Replica, of node: SimulatedNode) {
        let kept: [ByteString: EncodedRow] = node.replica.rows
        let taken: [ByteString] = committed.rows.compactMap { kept[$0]?.includes($1) == true ? nil : $0 }
        guard !taken.isEmpty else { return }
        node.discardedAt = now
        for key in taken { node.view.lose(key) }
        exemptRows(of: committed, on: node, replacement: node.replica)
    }

    private func exemptRows(of lost: any Replica, on node: SimulatedNode, replacement: (any Replica)?) {
        let others: [any Replica] = nodes.filter { $0 !== node && !$0.isLost }.map(\.replica)
        exemptTraces(in: lost, survivors: (others + [replacement].compactMap { $0 }).map(\.rows))
        if !repeats.entries.isEmpty {
            repeats.noteLoss(of: lost.rows, survivors: (others + [replacement].compactMap { $0 }).map(\.rows))
        }
        for write in ledger.exempt(lost, survivors: others + [replacement].compactMap { $0 }) {
            excuses.exempt(write, .lostDisk)
        }
        let (copies, kept): ([[ByteString: EncodedRow]], [ByteString: EncodedRow]?) = (
            others.map(\.rows), replacement?.rows
        )
        for (key, row) in lost.rows where kept?[key]?.includes(row) != true {
            if copies.count(where: { $0[key]?.includes(row) == true }) < 2 {
                excuses.lastCopies.insert(row.latestWrite)
            }
            traces.noteForgotten(row, by: node.nodeID)
            if node.disk.isDamaged { excuses.forgottenKeys[key] = .damage }
            if kept != nil, !node.disk.isDamaged { excuses.forgottenKeys[key] = .oldFile }
        }
    }
}
