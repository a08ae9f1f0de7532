internal import ACSAPIValues
internal import ACSCluster
internal import ACSMembership
internal import ACSOperations
internal import ACSReplication
internal import ACSStore
internal import AutoClusterSyncNode

/// A node's time and its machine's clock, for the operator.
struct ClockStatus: Sendable, Equatable {
    /// A heartbeat that has waited on a full link makes its sender look slow, but never fast.
    private static let notableLagMilliseconds: Int64 = 30_000

    static let schema: Schema = Schema.object(
        named: "Clock",
        [
            .required(
                "time", Schema.string(format: "date-time").noted("The node's time.").example("2026-01-02T03:04:05.678Z")
            ),
            .required(
                "confirmed",
                Schema.boolean.noted("Whether the node relies on that time. Otherwise it removes nothing by it.")
                    .example(true)),
            .required(
                "error",
                Schema.number.noted("How many seconds the machine's clock is ahead: see `status`.")
                    .example(.number("-3600.000"))),
        ])

    let state: ClockState
    let isConfirmed: Bool
    /// The node's time, since 1970.
    let milliseconds: Int64
    /// The time that has certainly come.
    let confirmedMilliseconds: Int64

    /// How far the machine's clock is ahead of the node's time. If nothing shows which nodes are right, the time that
    /// differs most counts instead.
    var errorMilliseconds: Int64 {
        switch state {
        case .alone, .right, .unconfirmed: 0
        case .wrong(let lead): lead
        case .unknown(let difference): 0 - difference
        }
    }

    var json: JSONValue {
        [
            "time": .string(Timestamp.format(milliseconds)), "confirmed": .boolean(isConfirmed),
            "error": NodeStatus.seconds(.milliseconds(errorMilliseconds)),
        ]
    }

    var troubles: [Trouble] {
        let all: [Trouble?] = [
            clockWait.map { Trouble(cause: .clock, description: $0) },
            isConfirmed ? nil : Trouble(cause: .unconfirmedTime, description: confirmationWait),
        ]
        return all.compactMap { $0 }
    }

    private var clockWait: String? {
        switch state {
        case .alone, .right, .unconfirmed: return nil
        case .wrong(let lead):
            let remedy: String = isConfirmed ? "set it" : "set it, or if it is right, see 'auto-cluster-sync clock'"
            return "for this machine's clock, which is \(Self.distance(lead)) the node's time, \(date): \(remedy)"
        case .unknown(let difference):
            return "for the nodes' clocks to agree: another node's time is \(Self.distance(difference)) this one's"
        }
    }

    private var confirmationWait: String {
        let leap: Int64 = milliseconds - confirmedMilliseconds
        guard leap > WallReading.allowedSkewMilliseconds else {
            return "for a right clock or a peer to confirm the time: the node goes on from its saved time, \(date)"
        }
        return "the removal of expired records, old history and old backups, since the time has leapt "
            + "\((leap / 1_000).ageText) ahead, to \(date). If that is wrong, set the clock. "
            + "If it is right, a peer or a day of running confirms it"
    }

    /// The day of the node's time.
    private var date: String { String(Timestamp.format(milliseconds).prefix(10)) }

    /// The entry of `stalls` for another member; `nil`: its clock may be right, or the member is down.
    static func wait(for member: NodeStatus.Member) -> String? {
        guard member.status == .alive, let offset = member.clockOffset else { return nil }
        let lead: Int64 = Int64(offset / .milliseconds(1))
        guard lead > WallReading.allowedSkewMilliseconds || lead < -notableLagMilliseconds else { return nil }
        return "for the clock of \(member.name), which is \(distance(lead)) this node's time"
    }

    /// `2 hours behind`, `3 days ahead of`.
    private static func distance(_ leadMilliseconds: Int64) -> String {
        let seconds: Int64 = (abs(leadMilliseconds) + 500) / 1_000
        return seconds.ageText + (leadMilliseconds < 0 ? " behind" : " ahead of")
    }
}

extension ClockStatus {
    /// `nil` until the database is read.
    init?(of node: Node) {
        guard node.figures != nil else { return nil }
        let reading: WallReading = node.clock.reading
        self.init(
            state: node.clock.state, isConfirmed: node.clock.isConfirmed, milliseconds: reading.milliseconds,
            confirmedMilliseconds: reading.confirmedMilliseconds)
    }
}
