package import ACSReplicatedData

/// The result of a reconciliation for one side of it.
package struct ReconciliationOutcome: Hashable, Sendable {
    /// The donor says that it is synced. Set for the initiator only.
    package var isPeerSynced = false
    /// The donor has stored all rows that it was sent. Set for the initiator only.
    package var hasPeerAll = true
    /// See `ReconciliationMessage.Done.editLagMilliseconds`. Set for the initiator only.
    package var peerEditLagMilliseconds: UInt32 = 0
    /// This side still lacks the watermark of the other one.
    package var isBehind = false
    /// The donor lacks this side's watermark. Set for the initiator only, like the next five.
    package var isPeerBehind = false
    /// The donor has stored this side's roster.
    package var hasPeerRoster = false
    /// This side could not store the donor's roster, or the donor says that it may lack nodes.
    var lacksRoster: Bool = false
    /// This side's roster now has every node that the donor waits for.
    var namesAll: Bool = false
    /// Living rows that the donor refused, and that are among the rescued ones now.
    package var rescuedCount = 0
    /// This side has given up rows, and the donor has to judge its rows again before it takes the watermark.
    var needsSecondPass: Bool = false
    /// Living rows that the donor refused, and that this side keeps, since it doubts the donor's watermark.
    package var keptCount = 0
    /// Living rows that the donor refused, and that it will take once this side has its watermark.
    package var sparedCount: Int = 0
    /// Living rows of the other side that this side's filter has refused.
    package var refusedCount = 0
    /// See `MergeOutcome.postponedCount`. This side then stays behind.
    package var postponedCount: Int = 0
    /// Why this side has refused the reconciliation; `nil`: it has not.
    package var refusal: ReconciliationMessage.Refusal?
    /// Rows that were news here.
    package var mergedCount = 0
    /// Rows that came, news or not.
    package var receivedCount = 0
    /// Rows sent to the other side.
    package var sentCount = 0
    /// Merged rows whose stamps are further ahead of the wall than right clocks make them.
    package var aheadCount = 0
    /// The greatest stamp among those.
    package var furthestAhead: Stamp?
    /// Rows that were left out of merges: see `MergeOutcome`.
    package var passedOverCount = 0
    /// Merges that the store of this side could not carry out.
    package var failedMergeCount = 0
    /// This side has not asked for rows that it lacks, since its store fails.
    var hasDeclined: Bool = false
    /// This side has left a row of its own out: see `RowBatch.hasSkipped`.
    package var hasSkipped: Bool = false
    /// The other side has done so.
    package var hasPeerSkipped: Bool = false
    /// How often this side has sent and then waited for the other one. The driver counts it.
    package var roundTrips = 0

    /// The result before anything was exchanged.
    package init() {}

    /// Whether all rows that were offered are stored here.
    package var isWhole: Bool { passedOverCount == 0 && failedMergeCount == 0 && !hasDeclined }

    /// Whether all living rows and all deletes of the other side are here.
    var isComplete: Bool { isWhole && !isBehind && refusedCount == 0 && !hasPeerSkipped }

    /// Whether the donor has all rows of this side, and all deletes that this side has collected.
    var isHandedOver: Bool { hasPeerAll && !isPeerBehind && keptCount + sparedCount == 0 && !hasSkipped }

    /// Whether each side has all that the other one had.
    var isProof: Bool { isWhole && !isBehind && isHandedOver && hasPeerRoster && !hasPeerSkipped }

    /// Whether the reconciliation repaired a difference. The peer has later versions of the rows that were passed over
    /// here, so what is sent for them is in vain and not counted.
    package var isProductive: Bool { mergedCount > 0 || sentCount > passedOverCount }

    /// Adds the result of one merge.
    package mutating func note(_ merge: MergeOutcome) {
        receivedCount += merge.isNews.count
        mergedCount += merge.isNews.count { $0 }
        aheadCount += merge.aheadCount
        passedOverCount += merge.passedOverCount
        postponedCount += merge.postponedCount
        refusedCount += merge.refused.count { !$0.isDeleted }
        if let stamp = merge.furthestAhead { furthestAhead = max(furthestAhead ?? stamp, stamp) }
    }
}
