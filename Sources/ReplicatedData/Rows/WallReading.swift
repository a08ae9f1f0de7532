/// A node's one time. The `Timekeeper` of its core derives it from the machine's clock, the file and the peers.
package struct WallReading: Hashable, Sendable {
    /// Two times agree within this. It covers the error that NTP leaves, and the time that a message takes.
    package static let allowedSkewMilliseconds: Int64 = 2_000

    /// Milliseconds since 1970.
    package var milliseconds: Int64
    /// The time that has certainly come. Whatever destroys data goes by it.
    package let confirmedMilliseconds: Int64
    /// The clocks of several machines agree on this time. A much later stamp then comes from a wrong clock.
    package var isAgreed: Bool
    /// A time to live counts from so many milliseconds later, since a peer has that time, and this node's may be slow.
    let expiryLead: Int64
    /// The time that a write is stamped with: that of its arrival, if it has waited.
    package var stampMilliseconds: Int64 { min(milliseconds, arrivalMilliseconds) }
    private var arrivalMilliseconds = Int64.max
    /// How far this node's own clock is behind `milliseconds`.
    private let lagMilliseconds: Int64

    /// `ownMilliseconds`: the reading of the machine's clock. It and the confirmed time default to `milliseconds`.
    package init(
        milliseconds: Int64, isAgreed: Bool = false, ownMilliseconds: Int64? = nil, confirmedMilliseconds: Int64? = nil,
        expiryLead: Int64 = 0
    ) {
        self.expiryLead = expiryLead
        self.milliseconds = milliseconds
        self.confirmedMilliseconds = min(confirmedMilliseconds ?? milliseconds, milliseconds)
        self.isAgreed = isAgreed
        lagMilliseconds = max(milliseconds &- (ownMilliseconds ?? milliseconds), 0)
    }

    /// This reading for a write that arrived when the wall time was `arrivalMilliseconds`; `nil`: it arrives now.
    ///
    /// A client may give up a write that waits, repeat it on another node, and write on there. With a stamp of its
    /// arrival, the write loses against all of these, however late it is committed.
    package func forWrite(arrivedAt arrivalMilliseconds: Int64?) -> Self {
        var reading = self
        reading.arrivalMilliseconds = arrivalMilliseconds ?? .max
        return reading
    }

    /// This reading for a write that another program has made when the machine's own clock showed `ownMilliseconds`. Its
    /// stamp is no later than that of any other write with this reading.
    package func forEdit(madeAt ownMilliseconds: Int64) -> Self {
        let (time, overflow): (Int64, Bool) = max(ownMilliseconds, 0).addingReportingOverflow(lagMilliseconds)
        return overflow ? self : forWrite(arrivedAt: min(time, arrivalMilliseconds))
    }

    /// Whether the time is too late to come from a right clock.
    package func isAhead(_ time: HybridTime) -> Bool { lead(of: time) > Self.allowedSkewMilliseconds }

    /// How much later than this reading the time is, in milliseconds.
    func lead(of time: HybridTime) -> Int64 {
        let (lead, overflow) = time.milliseconds.subtractingReportingOverflow(milliseconds)
        return overflow ? .max : lead
    }
}
