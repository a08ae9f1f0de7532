package import ACSReplicatedData
package import Transport

/// Why a node leads a reconciliation.
package enum ReconciliationPurpose: Hashable, Sendable {
    case repair
    /// A visit of a `Round` that proposes nothing. The donor tells its GC state at the end.
    case gather
    /// A visit that also leaves a proposal with the donor.
    case propose(Proposal)
}

/// What the leader of a reconciliation brings along.
package struct ReconciliationPlan: Hashable, Sendable {
    let purpose: ReconciliationPurpose
    /// See `CopyWatch`.
    let seniority: UInt64
    /// The node that has to answer; `nil`: any member will do. An address may have changed hands.
    let donor: NodeID?
    /// Whether to ask for the rest of an interrupted bulk load.
    let mayResume: Bool
    /// The rows after this key are fetched in key order before the comparison: see `Backfill`.
    var backfillKey: RowKey?
    /// See `ReconciliationMessage.Open.site`.
    package var site: SiteID?
    /// See `ReconciliationTerms.asksForEdits`.
    let asksForEdits: Bool

    /// By default an ordinary reconciliation.
    package init(
        purpose: ReconciliationPurpose = .repair, seniority: UInt64 = 0, donor: NodeID? = nil,
        mayResume: Bool = false, asksForEdits: Bool = false
    ) {
        self.donor = donor
        self.mayResume = mayResume
        self.purpose = purpose
        self.asksForEdits = asksForEdits
        self.seniority = seniority
    }
}

/// The part of `open` for garbage collection, copies and edits.
///
///     seniority u64, digest of the GC state u64, step u8, flags u8 (1: rejoins, 2: donor u64 follows, 4: asks for edits,
///     8: runs release 0.8.0 or a later one)
package struct ReconciliationTerms: Hashable, Sendable {
    /// The purpose, without its proposal.
    enum Step: UInt8, Sendable { case repair, gather, propose }

    let seniority: UInt64
    let digest: UInt64
    let step: Step
    /// The initiator lacks the donor's watermark, and wants to know which of its rows the donor refuses.
    let isRejoining: Bool
    /// The donor is to take over its waiting edits first, or else to tell their lag.
    package let asksForEdits: Bool
    /// The initiator runs a release before 0.8.0. Some of those speak this wire version, and yet lack rules of this one.
    /// One with separate sites says so too, since 0.8.0 would otherwise answer it.
    var isOutdated: Bool = false
    let donor: NodeID?

    init(_ plan: ReconciliationPlan, digest: UInt64, isRejoining: Bool) {
        (seniority, donor) = (plan.seniority, plan.donor)
        self.digest = digest
        self.isRejoining = isRejoining
        asksForEdits = plan.asksForEdits
        isOutdated = plan.site != nil
        step =
            switch plan.purpose {
            case .repair: .repair
            case .gather: .gather
            case .propose: .propose
            }
    }

    func append(to bytes: inout [UInt8]) {
        bytes.append(bigEndian: seniority)
        bytes.append(bigEndian: digest)
        bytes += [step.rawValue, UInt8(bits: isRejoining, donor != nil, asksForEdits, !isOutdated)]
        if let donor { bytes.append(bigEndian: donor.rawValue) }
    }

    init(from reader: inout ByteReader) throws {
        seniority = try reader.integer()
        digest = try reader.integer()
        guard let step = Step(rawValue: try reader.integer()) else { throw ReconciliationMessage.Failure.malformed }
        self.step = step
        let flags = try reader.integer(UInt8.self)
        isRejoining = flags & 1 != 0
        asksForEdits = flags & 4 != 0
        isOutdated = flags & 8 == 0
        donor = flags & 2 != 0 ? NodeID(try reader.integer()) : nil
    }
}
