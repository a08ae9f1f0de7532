internal import ACSCluster
internal import ACSReplicatedData
internal import ACSStore

/// A node's time and its machine's clock, for the operator.
package struct ClockStatus: Sendable, Equatable {
    /// A heartbeat that has waited on a full link makes its sender look slow, but never fast.
    private static let notableLagMilliseconds: Int64 = 30_000

    let state: ClockState
    /// Whether the node relies on its time.
    package let isConfirmed: Bool
    /// The node's time, since 1970.
    package let milliseconds: Int64
    /// The time that has certainly come.
    let confirmedMilliseconds: Int64

    /// How far the machine's clock is ahead of the node's time. If nothing shows which nodes are right, the time that
    /// differs most counts instead.
    package var errorMilliseconds: Int64 {
        switch state {
        case .alone, .right, .unconfirmed: 0
        case .wrong(let lead): lead
        case .unknown(let difference): 0 - difference
        }
    }

    /// `errorMilliseconds`, if the machine's clock is the wrong one.
    package var ownError: Duration? { if case .wrong(let lead) = state { .milliseconds(lead) } else { nil } }

    /// Empty while nothing is wrong with the node's time or its machine's clock.
    package var warnings: [Warning] {
        let all: [Warning?] = [clockWait.map { Warning(.clock, waitingFor: $0) }, isConfirmed ? nil : unconfirmed]
        return all.compactMap { $0 }
    }

    private var clockWait: String? {
        switch state {
        case .alone, .right, .unconfirmed: return nil
        case .wrong(let lead):
            let remedy: String = isConfirmed ? "set it" : "set it, or if it is right, see 'auto-cluster-sync clock'"
            return "this machine's clock, which is \(Self.distance(lead)) the node's time, \(date): \(remedy)"
        case .unknown(let difference):
            return "the nodes' clocks to agree: another node's time is \(Self.distance(difference)) this one's"
        }
    }

    private var unconfirmed: Warning {
        let leap: Int64 = milliseconds - confirmedMilliseconds
        guard leap > WallReading.allowedSkewMilliseconds else {
            return Warning(
                .unconfirmedTime,
                waitingFor: "a right clock or a peer to confirm the time: the node goes on from its saved time, \(date)"
            )
        }
        let work: String =
            "the removal of expired records, old history and old backups, since the time has leapt "
            + "\((leap / 1_000).ageText) ahead, to \(date). If that is wrong, set the clock. "
            + "If it is right, a peer or a day of running confirms it"
        return Warning(.unconfirmedTime, "This node puts off \(work)")
    }

    /// The day of the node's time.
    private var date: String { String(Timestamp.format(milliseconds).prefix(10)) }

    /// For another member, whose clock is `lead` milliseconds ahead of this node's time; `nil`: it may be right.
    static func warning(ofMember name: String, lead: Int64) -> Warning? {
        guard lead > WallReading.allowedSkewMilliseconds || lead < -notableLagMilliseconds else { return nil }
        return Warning(.memberClock, waitingFor: "the clock of \(name), which is \(distance(lead)) this node's time")
    }

    /// `2 hours behind`, `3 days ahead of`.
    private static func distance(_ leadMilliseconds: Int64) -> String {
        let seconds: Int64 = (abs(leadMilliseconds) + 500) / 1_000
        return seconds.ageText + (leadMilliseconds < 0 ? " behind" : " ahead of")
    }
}

extension ClockStatus {
    /// `nil` until the database is read.
    package init?(of node: Node) {
        guard node.figures != nil else { return nil }
        let reading: WallReading = node.clock.reading
        self.init(
            state: node.clock.state, isConfirmed: node.clock.isConfirmed, milliseconds: reading.milliseconds,
            confirmedMilliseconds: reading.confirmedMilliseconds)
    }
}
