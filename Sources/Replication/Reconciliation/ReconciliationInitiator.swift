package import ACSReplicatedData
package import Transport

/// The side that opens a reconciliation: a joiner in its first sync, or a node whose root differs from a peer's.
package struct ReconciliationInitiator: Reconciliation {
    /// Digests in one message, about.
    package static let maxBatchEntries = 4_096
    /// Buckets whose digests go in one message, at most.
    package static let maxBatchBuckets = 256

    private indirect enum State: Sendable {
        case summing
        /// The store takes over the donor's cluster. Then it is asked for the sums again.
        case adopting
        /// The initiator has opened, and the donor has not accepted yet.
        case calling(isEmpty: Bool)
        /// The initiator has opened with the last key of its bulk load or backfill. The rows after that key come, or
        /// a reason to open again.
        case resuming
        /// `isEmpty`: this node has no row, so rows may come in key order.
        case opened(isEmpty: Bool)
        case comparingSums([ReconciliationMessage.TopSums])
        case merging(then: AfterMerge)
        case loadingDigests
        /// The next messages bring rows, and then one wants message.
        case batchSent
        /// The store reads rows that the donor wants: first those that did not fit into the last
        /// answer, then those of these buckets.
        case loadingWanted(ArraySlice<BucketWant>)
        case finishing
        /// The store notes the donor's GC state. Then it is asked for the sums again.
        case meeting
        /// The store forgets refused rows.
        case forgetting(then: State)
        /// The store takes over the donor's superseded creates, or its watermark.
        case entering
        case over
    }

    private enum AfterMerge: Sendable {
        case filling, resuming, batch, finishing
        /// The pages have ended, and the reconciliation with them.
        case ending(ReconciliationMessage.Done)
        /// The pages have ended, and a comparison follows.
        case reopening
    }

    private let node: NodeID
    private let limit: ReadLimit
    private var state = State.summing
    private var differing: [UInt16] = []
    private var nextDiffering = 0
    /// Digests that were read and not sent yet.
    private var unsent: ArraySlice<BucketDigests> = []
    private var sentEntries = 0
    private var hasAdopted = false
    private var hasToldOfSkip: Bool = false
    private var mayResume: Bool
    private var pages: PageBuffer
    private var gathered: SortBuffer
    /// Until the first digests are sent.
    private var leadingRow: LeadingRow?
    private var gc: InitiatorGC
    private var outcome = ReconciliationOutcome()

    /// `node`: this node's id, by which the donor notices a copied database.
    package init(node: NodeID, plan: ReconciliationPlan = ReconciliationPlan(), limit: ReadLimit = ReadLimit()) {
        gc = InitiatorGC(plan)
        mayResume = plan.mayResume || plan.backfillKey != nil
        pages = PageBuffer(limit, isBackfill: plan.backfillKey != nil)
        gathered = SortBuffer(pageBytes: limit.pageBytes, maxMemoryBytes: limit.sortedBytes)
        self.node = node
        self.limit = limit
    }

    /// Asks the store for the top of its tree, with which the reconciliation opens.
    package mutating func begin() -> ReconciliationTurn { ReconciliationTurn(then: .ask(.topSums)) }

    /// Ends the reconciliation. Rows that were merged stay, and another donor may be tried. Only a failed meeting is
    /// passed over, so that a node with a full disk can still send its rows.
    package mutating func storeFailed() -> ReconciliationTurn? {
        guard case .meeting = state else { return nil }
        outcome.lacksRoster = true
        state = .summing
        return ReconciliationTurn(then: .ask(.topSums))
    }

    /// Goes on with an answer of the store.
    package mutating func answered(_ answer: StoreAnswer) throws(ReconciliationError) -> ReconciliationTurn {
        switch (state, answer) {
        case (.summing, .topSums(let top)): return open(top)
        case (.forgetting(let next), .collect(let answer)):
            outcome.rescuedCount += answer.removed.count { !$0.isDeleted }
            gc.note(answer)
            if case .spared(let count, _) = answer { outcome.sparedCount += count }
            if case .kept(let count) = answer { outcome.keptCount += count }
            state = next
            return ReconciliationTurn(then: .receive)
        case (.entering, .collect(let answer)):
            outcome.isBehind = gc.isRejoining || answer == .outdated
            outcome.needsSecondPass = gc.hasRemoved && answer == .outdated
            return enter()
        case (.adopting, .adopted), (.meeting, .collect):
            state = .summing
            return ReconciliationTurn(then: .ask(.topSums))
        case (.comparingSums(let theirs), .bucketSums(let ours)):
            guard ours.count == theirs.count else { throw .malformed }
            for (their, our) in zip(theirs, ours) {
                for index in 0..<min(their.sums.count, our.count) where their.sums[index] != our[index] {
                    differing.append(UInt16(their.top) << 8 | UInt16(index))
                }
            }
            state = .opened(isEmpty: false)
            return ReconciliationTurn(then: .receive)
        case (.merging(let after), .merge(let merge)):
            outcome.note(merge)
            // An empty message tells the donor that the reconciliation goes on.
            if gathered.hasSorted {
                return storeSorted(then: after, sending: [ReconciliationMessage.rows([]).encoded()])
            }
            switch after {
            case .filling: state = .opened(isEmpty: true)
            case .resuming: state = .resuming
            case .batch: state = .batchSent
            case .finishing: return nextBatch()
            case .ending(let done): return end(done)
            case .reopening: return reopen()
            }
            return ReconciliationTurn(then: .receive)
        case (.loadingDigests, .digests(let digests)):
            guard !digests.isEmpty, nextDiffering + digests.count <= differing.count else { throw .malformed }
            nextDiffering += digests.count
            if digests.contains(where: \.hasSkipped) { outcome.hasSkipped = true }
            unsent = digests.flatMap { $0.parts(of: Self.maxBatchEntries) }[...]
            return sendDigests()
        case (.loadingWanted(let wants), .rows(let batch)):
            return sendWanted(batch, wants.dropFirst(batch.bucketCount))
        case (.loadingWanted(let wants), .rest(let batch)): return sendWanted(batch, wants)
        default: throw .malformed
        }
    }

    /// Goes on with a message of the donor.
    package mutating func received(_ message: ReconciliationMessage) throws(ReconciliationError) -> ReconciliationTurn {
        if case .refusal(let refusal) = message { throw .refused(refusal) }
        switch (state, message) {
        case (.calling(let isEmpty), .accepted):
            state = .opened(isEmpty: isEmpty)
            return ReconciliationTurn(then: .receive)
        case (.calling, .cluster(let cluster)) where !hasAdopted, (.resuming, .cluster(let cluster)) where !hasAdopted:
            hasAdopted = true
            state = .adopting
            return ReconciliationTurn(then: .ask(.adopt(cluster)))
        case (.calling, .gc(let theirs)), (.resuming, .gc(let theirs)):
            state = .meeting
            return ReconciliationTurn(then: .ask(.collect(try gc.meet(theirs))))
        case (.opened, .gc(let theirs)), (.finishing, .gc(let theirs)):
            gc.noteReport(theirs)
            return ReconciliationTurn(then: .receive)
        case (.batchSent, .refused(let rows)), (.finishing, .refused(let rows)):
            guard gc.isRejoining else { throw .malformed }
            state = .forgetting(then: state)
            return ReconciliationTurn(then: .ask(.collect(.forget(rows))))
        case (.opened, .done(let done)), (.finishing, .done(let done)):
            return pages.isEmpty ? end(done) : storePages(then: .ending(done))
        case (.opened(isEmpty: true), .rows(let rows)):
            pages.append(rows)
            return pages.isFull ? storePages(then: .filling) : ReconciliationTurn(then: .receive)
        case (.resuming, .rows(let rows)):
            guard !rows.isEmpty else {
                return pages.isEmpty && !pages.isBackfill ? reopen() : storePages(then: .reopening)
            }
            pages.append(rows)
            return pages.isFull ? storePages(then: .resuming) : ReconciliationTurn(then: .receive)
        case (.opened(isEmpty: false), .sums(let tops)):
            // Each top may come once. With more, a peer could make the list of buckets grow without end.
            guard differing.count + tops.count * HashTree.fanOut <= 2 * HashTree.bucketCount else {
                throw .malformed
            }
            if tops.isEmpty { return nextBatch() }
            state = .comparingSums(tops)
            return ReconciliationTurn(then: .ask(.bucketSums(tops: tops.map(\.top))))
        case (.batchSent, .rows(let rows)):
            // The donor has found no difference so far, and goes on.
            guard !rows.isEmpty else { return ReconciliationTurn(then: .receive) }
            gathered.append(rows)
            // A rejoining replica forgets refused rows between its merges.
            return gathered.isFull || gc.isRejoining ? storeSorted(then: .batch) : ReconciliationTurn(then: .receive)
        case (.batchSent, .wants(let wants)):
            // The donor may want only rows whose digests it has got.
            guard wants.count <= Self.maxBatchBuckets,
                wants.reduce(0, { $0 + $1.keyHashes.count }) <= sentEntries,
                zip(wants, wants.dropFirst()).allSatisfy({ $0.bucket <= $1.bucket })
            else { throw .malformed }
            return wants.isEmpty ? endBatch([]) : loadWanted(wants[...])
        default: throw .malformed
        }
    }

    private mutating func open(_ top: TopSums) -> ReconciliationTurn {
        let isEmpty: Bool = top.summary.count == 0
        let resumeKey: RowKey? = mayResume ? gc.plan.backfillKey ?? (isEmpty ? nil : top.resumeKey) : nil
        state = resumeKey == nil ? .calling(isEmpty: isEmpty) : .resuming
        leadingRow = top.leadingRow
        let (terms, messages) = gc.open(top)
        let open = ReconciliationMessage.Open(
            node: node, cluster: top.cluster,
            summary: top.summary, topSums: isEmpty ? [] : top.sums, terms: terms, resumeKey: resumeKey,
            site: gc.plan.site)
        return ReconciliationTurn(sending: (messages + [.open(open)]).map { $0.encoded() }, then: .receive)
    }

    /// Rows before the key of a bulk load may have changed, so only a comparison makes the reconciliation whole.
    private mutating func reopen() -> ReconciliationTurn {
        (state, mayResume) = (.summing, false)
        return ReconciliationTurn(then: .ask(.topSums))
    }

    private mutating func storePages(then next: AfterMerge) -> ReconciliationTurn {
        state = .merging(then: next)
        let isLast: Bool =
            switch next {
            case .ending, .reopening: true
            case .filling, .resuming, .batch, .finishing: false
            }
        return ReconciliationTurn(then: .ask(pages.take(from: gc.donorWatermark, isLast: isLast)))
    }

    private mutating func storeSorted(then next: AfterMerge, sending messages: [[UInt8]] = []) -> ReconciliationTurn {
        state = .merging(then: next)
        return ReconciliationTurn(sending: messages, then: .ask(gathered.take(from: gc.donorWatermark)))
    }

    private mutating func end(_ done: ReconciliationMessage.Done) -> ReconciliationTurn {
        (outcome.isPeerSynced, outcome.hasPeerAll) = (done.isSynced, done.hasAll)
        (outcome.isPeerBehind, outcome.hasPeerRoster) = (done.isBehind, done.hasRoster)
        if !done.rosterNamesAll { outcome.lacksRoster = true }
        outcome.namesAll = !outcome.lacksRoster
        outcome.peerEditLagMilliseconds = done.editLagMilliseconds
        outcome.hasPeerSkipped = done.hasSkipped
        outcome.isBehind = gc.isRejoining
        // A postponed row can come in once the row that it has met here is given up.
        outcome.needsSecondPass = gc.hasRemoved && outcome.postponedCount > 0
        return enter()
    }

    private mutating func enter() -> ReconciliationTurn {
        guard outcome.isWhole, outcome.keptCount == 0, outcome.postponedCount == 0,
            let request = gc.nextEnding(
                mayEnter: outcome.hasPeerAll && !outcome.hasSkipped && !outcome.hasPeerSkipped)
        else {
            state = .over
            return ReconciliationTurn(then: .finished(outcome))
        }
        state = .entering
        return ReconciliationTurn(then: .ask(.collect(request)))
    }

    // MARK: - Batches

    private mutating func nextBatch() -> ReconciliationTurn {
        guard unsent.isEmpty else { return sendDigests() }
        guard nextDiffering < differing.count else {
            if outcome.hasSkipped, !hasToldOfSkip {
                hasToldOfSkip = true
                return sendDigests()
            }
            guard gathered.isEmpty else { return storeSorted(then: .finishing) }
            state = .finishing
            return ReconciliationTurn(sending: [ReconciliationMessage.finish.encoded()], then: .receive)
        }
        let end = min(nextDiffering + Self.maxBatchBuckets, differing.count)
        state = .loadingDigests
        return ReconciliationTurn(then: .ask(.digests(buckets: Array(differing[nextDiffering..<end]), limit)))
    }

    /// Sends as many digests as fit into a message, at least one part. An empty message tells of a skipped row.
    private mutating func sendDigests() -> ReconciliationTurn {
        var batch: [BucketDigests] = []
        sentEntries = 0
        while let next = unsent.first, batch.count < Self.maxBatchBuckets,
            batch.isEmpty || sentEntries + next.entries.count <= Self.maxBatchEntries
        {
            sentEntries += next.entries.count
            batch.append(next)
            unsent.removeFirst()
        }
        state = .batchSent
        let leading: [[UInt8]]? = leadingRow.take().flatMap { differing.contains($0.bucket) ? $0.messages : nil }
        return ReconciliationTurn(
            sending: (leading ?? []) + [ReconciliationMessage.digests(batch).encoded()], then: .receive)
    }

    private mutating func loadWanted(_ wants: ArraySlice<BucketWant>) -> ReconciliationTurn {
        state = .loadingWanted(wants)
        return ReconciliationTurn(then: .ask(.rows(Array(wants), limit)))
    }

    /// `wants`: what is still to be read after this batch.
    private mutating func sendWanted(_ batch: RowBatch, _ wants: ArraySlice<BucketWant>) -> ReconciliationTurn {
        outcome.sentCount += batch.rows.count
        if batch.hasSkipped { outcome.hasSkipped = true }
        let messages = ReconciliationMessage.rowMessages(batch.rows)
        guard batch.rest.isEmpty, wants.isEmpty else {
            var turn = batch.rest.isEmpty ? loadWanted(wants) : ReconciliationTurn(then: .ask(.rest(batch.rest, limit)))
            state = .loadingWanted(wants)
            turn.messages = messages.isEmpty ? [ReconciliationMessage.rows([]).encoded()] : messages
            return turn
        }
        return endBatch(messages)
    }

    private mutating func endBatch(_ messages: [[UInt8]]) -> ReconciliationTurn {
        var turn = nextBatch()
        turn.messages = messages + [ReconciliationMessage.rows([]).encoded()] + turn.messages
        return turn
    }
}
