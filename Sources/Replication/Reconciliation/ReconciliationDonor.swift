package import ACSReplicatedData
package import Transport

/// The side that answers a reconciliation: the donor of a first sync, or the peer of a node whose root differs.
package struct ReconciliationDonor: Reconciliation {
    /// Tops whose sums go in one message: 31 x 2,049 bytes stay below 64 KiB.
    private static let topsPerMessage = 31
    /// Failed merges after which this side wants no more rows. Fewer may be the fault of single rows.
    private static let failuresThatCount = 3

    private enum State {
        case waiting
        case summing(ReconciliationMessage.Open)
        /// The store takes over the initiator's cluster.
        case adopting(ReconciliationMessage.Open)
        /// `isResuming`: the initiator opens again after the last page.
        case paging(isResuming: Bool)
        /// The sums of these tops are still to be sent. The store reads those of the first few.
        case sendingSums([UInt8])
        case serving
        /// The store compares these buckets, after the rows that did not fit into its last answer.
        case comparing(ArraySlice<BucketDigests>)
        case merging(isLast: Bool)
        /// The store notes the initiator's GC state.
        case meeting
        /// The store tells its GC state, or keeps what the initiator has told.
        case ending
        case over
    }

    private let node: NodeID
    private let isSynced: Bool
    private let rosterNamesAll: Bool
    private let wallMilliseconds: UInt64
    private let heads: [ReplicationMessage.StreamHead]
    private let editLagMilliseconds: UInt32
    private let takesRows: Bool
    private let hasSeparateSites: Bool
    private let limit: ReadLimit
    private var state = State.waiting
    /// The greatest key hash that digests have covered so far.
    private var comparedUpTo: UInt64?
    /// Rows to ask the initiator for, of the batch that is being compared.
    private var wanted: [BucketWant] = []
    /// One of the two sides was already asked to take over the other's cluster.
    private var hasAgreed = false
    private var hasResumed: Bool = false
    private var gathered: SortBuffer
    /// If the initiator may lack it, and until the first rows are sent.
    private var leadingRow: LeadingRow?
    private var gc = DonorGC()
    private var outcome = ReconciliationOutcome()

    /// `isSynced`: whether this node is synced, by which a joiner judges the answer. `wallMilliseconds`: the reading of
    /// this node's wall clock. `heads`: how far streams have come, counting only changes in the store. `takesRows`: see
    /// `StoreBackoff`.
    package init(
        node: NodeID, isSynced: Bool, wallMilliseconds: UInt64 = 0, heads: [ReplicationMessage.StreamHead] = [],
        rosterNamesAll: Bool = false, editLagMilliseconds: UInt32 = 0, takesRows: Bool = true,
        hasSeparateSites: Bool = false, limit: ReadLimit = ReadLimit()
    ) {
        self.node = node
        self.heads = heads
        self.rosterNamesAll = rosterNamesAll
        self.editLagMilliseconds = editLagMilliseconds
        self.isSynced = isSynced
        self.wallMilliseconds = wallMilliseconds
        self.takesRows = takesRows
        self.hasSeparateSites = hasSeparateSites
        self.limit = limit
        gathered = SortBuffer(pageBytes: limit.pageBytes, maxMemoryBytes: limit.sortedBytes / 4)
    }

    /// Waits for the initiator.
    package mutating func begin() -> ReconciliationTurn { ReconciliationTurn(then: .receive) }

    /// Goes on with a message of the initiator.
    package mutating func received(_ message: ReconciliationMessage) throws(ReconciliationError) -> ReconciliationTurn {
        switch (state, message) {
        case (.waiting, .open(let open)):
            guard hasSeparateSites ? open.site != nil : !open.terms.isOutdated else { return refuse(.otherVersion) }
            guard open.node != node else { return refuse(.sameNode) }
            guard open.terms.donor ?? node == node else { return refuse(.busy) }
            state = .summing(open)
            return ReconciliationTurn(then: .ask(.topSums))
        case (.waiting, .foreignOpen): return refuse(.otherVersion)
        case (.waiting, .gc(let theirs)):
            state = .meeting
            return ReconciliationTurn(then: .ask(.collect(try gc.meet(theirs))))
        case (.waiting, .proposal(let proposal)):
            try gc.keep(proposal)
            return ReconciliationTurn(then: .receive)
        case (.serving, .digests(let buckets)):
            // Digests come in ascending order and few at a time. So no peer can make this node read everything at once,
            // or the same rows again and again.
            guard buckets.count <= ReconciliationInitiator.maxBatchBuckets,
                zip(buckets, buckets.dropFirst()).allSatisfy({ $0.span.upperBound < $1.span.lowerBound })
            else { throw .malformed }
            guard let first = buckets.first, let last = buckets.last else {
                outcome.hasPeerSkipped = true
                return sendWants([])
            }
            guard comparedUpTo.map({ $0 < first.span.lowerBound }) ?? true else { throw .malformed }
            comparedUpTo = last.span.upperBound
            return compare(buckets[...])
        case (.serving, .rows(let rows)):
            guard !rows.isEmpty else { return ReconciliationTurn(then: .receive) }
            gathered.append(rows)
            return gathered.isFull || gc.hasRejoiningPeer
                ? storeSorted(isLast: false) : ReconciliationTurn(then: .receive)
        case (.serving, .finish): return gathered.isEmpty ? done() : storeSorted(isLast: true)
        default: throw .malformed
        }
    }

    /// Goes on with an answer of the store.
    package mutating func answered(_ answer: StoreAnswer) throws(ReconciliationError) -> ReconciliationTurn {
        switch (state, answer) {
        case (.summing(let open), .topSums(let top)) where !open.cluster.isSameCluster(as: top.cluster):
            return try agree(open, top.cluster)
        case (.adopting(let open), .adopted):
            state = .summing(open)
            return ReconciliationTurn(then: .ask(.topSums))
        case (.meeting, .collect):
            state = .waiting
            return ReconciliationTurn(then: .receive)
        case (.ending, .topSums(let top)):
            return finish(after: [gc.report(top.gc).encoded()])
        case (.ending, .collect): return done()
        case (.summing(let open), .topSums(let top)):
            guard try gc.accepts(open.terms, top) else {
                state = .waiting
                return ReconciliationTurn(sending: [gc.greeting(top.gc).encoded()], then: .receive)
            }
            leadingRow = top.leadingRow
            if let key = open.resumeKey {
                guard !hasResumed else { throw .malformed }
                (state, hasResumed) = (.paging(isResuming: true), true)
                return ReconciliationTurn(then: .ask(.page(after: key, maxBytes: limit.readAheadBytes)))
            }
            var turn = begin(open, top)
            turn.messages.insert(
                ReconciliationMessage.accepted(wallMilliseconds: wallMilliseconds, heads: heads).encoded(), at: 0)
            return turn
        case (.sendingSums(let tops), .bucketSums(let sums)):
            let chunk = zip(tops, sums).map { ReconciliationMessage.TopSums(top: $0, sums: $1) }
            var turn = nextSums(Array(tops.dropFirst(chunk.count)))
            turn.messages.insert(ReconciliationMessage.sums(chunk).encoded(), at: 0)
            return turn
        case (.paging(let isResuming), .page(let page)):
            outcome.sentCount += page.count
            if page.hasSkipped { outcome.hasSkipped = true }
            let pages: [[UInt8]] = page.messages
            let messages: [[UInt8]] = takeLeadingRow() + pages
            // The reconciliation keeps its place among the served ones until a long page is sent.
            guard !page.isLast || pages.count > 1, let last = page.lastKey else {
                if isResuming { state = .waiting }
                var turn =
                    isResuming
                    ? ReconciliationTurn(sending: [ReconciliationMessage.rows([]).encoded()], then: .receive) : done()
                turn.messages = messages + turn.messages
                return turn
            }
            return ReconciliationTurn(sending: messages, then: .ask(.page(after: last, maxBytes: limit.readAheadBytes)))
        case (.comparing(let theirs), .compare(let comparison)):
            wanted += comparison.wanted
            return send(comparison.ours, theirs.dropFirst(comparison.ours.bucketCount))
        case (.comparing(let theirs), .rest(let batch)): return send(batch, theirs)
        case (.merging(let isLast), .merge(let merge)):
            outcome.note(merge)
            gc.note(merge)
            return goOn(isLast: isLast)
        default: throw .malformed
        }
    }

    /// The rows of the failed merge are missing here, and the last message tells the peer so. The peer still gets all
    /// rows that it lacks.
    package mutating func storeFailed() -> ReconciliationTurn? {
        if case .ending = state {
            gc.meetingFailed()
            return finish(after: [])
        }
        if case .meeting = state {
            state = .waiting
            gc.meetingFailed()
            return ReconciliationTurn(then: .receive)
        }
        guard case .merging(let isLast) = state else { return nil }
        outcome.failedMergeCount += 1
        return goOn(isLast: isLast)
    }

    private mutating func goOn(isLast: Bool) -> ReconciliationTurn {
        if gathered.hasSorted { return storeSorted(isLast: isLast) }
        state = .serving
        return isLast ? done() : ReconciliationTurn(then: .receive)
    }

    private mutating func storeSorted(isLast: Bool) -> ReconciliationTurn {
        state = .merging(isLast: isLast)
        return ReconciliationTurn(then: .ask(gathered.take(from: gc.peerWatermark)))
    }

    /// Brings both sides to one cluster, since sums of two keys do not compare.
    private mutating func agree(
        _ open: ReconciliationMessage.Open, _ own: ClusterIdentity
    ) throws(ReconciliationError) -> ReconciliationTurn {
        guard !own.isForeign(to: open.cluster) else { return refuse(.otherCluster) }
        // Another reconciliation may have brought a third identity meanwhile.
        guard !hasAgreed else { return refuse(.busy) }
        hasAgreed = true
        if own.givesWay(to: open.cluster) {
            state = .adopting(open)
            return ReconciliationTurn(then: .ask(.adopt(open.cluster)))
        }
        state = .waiting
        return ReconciliationTurn(sending: [ReconciliationMessage.cluster(own).encoded()], then: .receive)
    }

    private mutating func begin(_ open: ReconciliationMessage.Open, _ top: TopSums) -> ReconciliationTurn {
        if open.summary == top.summary { return done() }
        if open.summary.count == 0 {
            state = .paging(isResuming: false)
            return ReconciliationTurn(then: .ask(.page(after: nil, maxBytes: limit.readAheadBytes)))
        }
        let tops = zip(open.topSums, top.sums).enumerated().filter { $1.0 != $1.1 }.map { UInt8($0.offset) }
        if let row = leadingRow, !tops.contains(UInt8(row.bucket >> 8)) { leadingRow = nil }
        return nextSums(tops)
    }

    private mutating func takeLeadingRow() -> [[UInt8]] { leadingRow.take()?.messages ?? [] }

    private mutating func compare(_ theirs: ArraySlice<BucketDigests>) -> ReconciliationTurn {
        state = .comparing(theirs)
        return ReconciliationTurn(then: .ask(.compare(Array(theirs), limit)))
    }

    /// `theirs`: what is still to be compared after this batch.
    private mutating func send(_ batch: RowBatch, _ theirs: ArraySlice<BucketDigests>) -> ReconciliationTurn {
        outcome.sentCount += batch.rows.count
        if batch.hasSkipped { outcome.hasSkipped = true }
        let messages = takeLeadingRow() + ReconciliationMessage.rowMessages(batch.rows)
        guard batch.rest.isEmpty, theirs.isEmpty else {
            var turn = batch.rest.isEmpty ? compare(theirs) : ReconciliationTurn(then: .ask(.rest(batch.rest, limit)))
            state = .comparing(theirs)
            turn.messages = messages.isEmpty ? [ReconciliationMessage.rows([]).encoded()] : messages
            return turn
        }
        return sendWants(messages)
    }

    private mutating func sendWants(_ messages: [[UInt8]]) -> ReconciliationTurn {
        defer { wanted = [] }
        state = .serving
        // A full disk cannot take the remaining rows either. They would come in vain, now and with the next reconciliation.
        let wants = takesRows && outcome.failedMergeCount < Self.failuresThatCount ? wanted : []
        if wants.count < wanted.count { outcome.hasDeclined = true }
        return ReconciliationTurn(
            sending: messages + gc.takeRefusals() + [ReconciliationMessage.wants(wants).encoded()], then: .receive)
    }

    private mutating func nextSums(_ tops: [UInt8]) -> ReconciliationTurn {
        guard !tops.isEmpty else {
            state = .serving
            return ReconciliationTurn(sending: [ReconciliationMessage.sums([]).encoded()], then: .receive)
        }
        state = .sendingSums(tops)
        return ReconciliationTurn(then: .ask(.bucketSums(tops: Array(tops.prefix(Self.topsPerMessage)))))
    }

    private mutating func done() -> ReconciliationTurn {
        let refusals = gc.takeRefusals()
        guard outcome.isWhole, let question = gc.nextEnding() else { return finish(after: refusals) }
        state = .ending
        return ReconciliationTurn(sending: refusals, then: .ask(question))
    }

    private mutating func finish(after messages: [[UInt8]]) -> ReconciliationTurn {
        state = .over
        let done = ReconciliationMessage.Done(
            isSynced: isSynced, hasAll: outcome.isWhole && !gc.hasUntoldRefusals, isBehind: gc.isBehind,
            hasRoster: gc.hasRoster, hasSkipped: outcome.hasSkipped, rosterNamesAll: rosterNamesAll,
            editLagMilliseconds: editLagMilliseconds)
        outcome.isBehind = gc.isBehind
        return ReconciliationTurn(
            sending: messages + [ReconciliationMessage.done(done).encoded()], then: .finished(outcome))
    }

    private mutating func refuse(_ refusal: ReconciliationMessage.Refusal) -> ReconciliationTurn {
        state = .over
        outcome.refusal = refusal
        return ReconciliationTurn(sending: [ReconciliationMessage.refusal(refusal).encoded()], then: .finished(outcome))
    }
}
