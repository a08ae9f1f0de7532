@testable import ACSReplicatedData
import Transport

@testable import ACSReplication

extension WireSample {
    private static let sums: [UInt64] = (0..<256).map { $0 * 0x0001_0203_0405_0607 }

    static func walks() throws -> [WireSample] {
        let tombstones = [EncodedRow(deletedTodo), EncodedRow(deletedRecord)]
        var state = GCState()
        state.roster.admit(.init(nodeID: NodeID(1), name: "shop-1"))
        state.roster.evict(NodeID(2))
        state.roster.evict(NodeID(3), isUnproven: true)
        state.roster.retire(NodeID(4))
        state.superseded.raise(to: stamp(1, nodeB))
        state.absences.raise(to: stamp(2, NodeID(1)))
        state.watermark = try unwrap(Watermark().collecting(tombstones, superseded: state.superseded, by: nodeB))
        state.proposed = stamp(5).time
        let proposal = Proposal(watermark: state.watermark, tombstones: tombstones)

        let first = BucketDigests.whole(0x0102).lowerBound
        let entries = [BucketDigests.Entry(keyHash: first + 5, rowHash: 0xabcd)]
        let digests = [
            BucketDigests(bucket: 0x0102, entries: entries),
            BucketDigests(bucket: 0x0102, entries: entries, span: (first + 1)...(first + 9)),
        ]
        let pushed = changes([EncodedRow(todo)]).encoded()
        let messages: [(String, ReconciliationMessage)] = [
            ("foreign-open", .foreignOpen(200...201)), ("sums", .sums([.init(top: 7, sums: sums)])),
            ("digests", .digests(digests)), ("rows", .rows([EncodedRow(todo), EncodedRow(compactedRecord)])),
            ("no-rows", .rows([])), ("wants", .wants([BucketWant(bucket: 0x0102, keyHashes: [first + 5, first + 6])])),
            ("finish", .finish), ("accepted", .accepted(wallMilliseconds: milliseconds, heads: heads)),
            ("push", .push(.init(reachedEveryone: true, sender: nodeB, changes: pushed))), ("gc", .gc(state)),
            ("proposal", .proposal(proposal)), ("refused", .refused(tombstones)),
        ]
        let refusals = cases(of: ReconciliationMessage.Refusal.self).map { walk("refusal-\($0)", .refusal($0)) }
        let clusters = cases(of: ClusterStage.self).map { walk("cluster-\($0)", .cluster(cluster.at($0))) }
        var listing = state
        listing.offlineStarts = OfflineStarts()
        listing.offlineStarts?.add([stamp(3).time, stamp(4).time], of: nodeB)
        let starts = [
            walk("gc-starts", .gc(listing)), WireSample("hash/gc-starts", computed: bytes(of: listing.digest)),
        ]
        let digest = WireSample("hash/gc", computed: bytes(of: state.digest) + bytes(of: state.shortDigest))
        return messages.map(walk) + opens(proposal) + dones + refusals + clusters + starts + [
            compressedRows, compressedSums, digest,
        ]
    }

    private static func walk(_ name: String, _ message: ReconciliationMessage) -> WireSample {
        WireSample("walk/\(name)", message, encode: { $0.encoded() }, decode: { try ReconciliationMessage.decode($0) })
    }

    private static func opens(_ proposal: Proposal) -> [WireSample] {
        func open(_ errand: ReconciliationPlan, isRejoining: Bool = false, isOutdated: Bool = true)
            -> ReconciliationMessage.Open
        {
            var terms = ReconciliationTerms(errand, digest: 0x00d1_6e57, isRejoining: isRejoining)
            terms.isOutdated = isOutdated
            return ReconciliationMessage.Open(
                highestVersion: 5, node: nodeA, cluster: cluster, summary: .empty, topSums: [],
                terms: terms)
        }
        var filled = open(ReconciliationPlan(seniority: 12, donor: nodeB))
        filled.summary = TreeSummary(root: UInt128(7) << 100 | 9, count: 3)
        filled.topSums = sums
        let resumed = cases(of: RowKey.Kind.self).map { kind in
            var resuming = open(ReconciliationPlan())
            resuming.resumeKey = RowKey(kind, "things/a")
            return walk("open-resume-\(kind)", .open(resuming))
        }
        return resumed + [
            walk("open-starts", .open(open(ReconciliationPlan(), isOutdated: false))),
            walk("open", .open(filled)), walk("open-guest", .open(open(ReconciliationPlan(), isRejoining: true))),
            walk("open-edits", .open(open(ReconciliationPlan(asksForEdits: true)))),
            walk("open-gather", .open(open(ReconciliationPlan(purpose: .gather)))),
            walk("open-propose", .open(open(ReconciliationPlan(purpose: .propose(proposal))))),
        ]
    }

    private static var dones: [WireSample] {
        let variants: [(String, (inout ReconciliationMessage.Done) -> Void)] = [
            ("synced", { $0.isSynced = true }), ("lacks-rows", { $0.hasAll = false }),
            ("behind", { $0.isBehind = true }), ("has-roster", { $0.hasRoster = true }),
            ("skipped", { $0.hasSkipped = true }), ("roster-names-all", { $0.rosterNamesAll = true }),
            ("edit-lag", { $0.editLagMilliseconds = 1_500 }),
        ]
        return variants.map { name, change in
            var done = ReconciliationMessage.Done(isSynced: false, hasAll: true)
            change(&done)
            return walk("done-\(name)", .done(done))
        }
    }

    /// The bytes depend on the version of zlib.
    private static var compressedRows: WireSample {
        let rows = ReconciliationMessage.rows(Array(repeating: EncodedRow(recordWithEntries), count: 8))
        return WireSample("walk/compressed", rows, isReproducible: false) { rows in
            ReconciliationMessage.compressed(rows.encoded())
        } decode: { bytes in
            bytes.starts(with: [4, 15]) ? try ReconciliationMessage.decode(bytes) : nil
        }
    }

    private static var compressedSums: WireSample {
        let sums = ReconciliationMessage.sums([.init(top: 7, sums: (0..<256).map { $0 == 9 ? 0xABCD : 0 })])
        return WireSample("walk/compressed-sums", sums, isReproducible: false) { sums in
            ReconciliationMessage.compressed(sums.encoded())
        } decode: { bytes in
            bytes.starts(with: [4, 16]) ? try ReconciliationMessage.decode(bytes) : nil
        }
    }
}
