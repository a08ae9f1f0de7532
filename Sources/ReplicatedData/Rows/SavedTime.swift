internal import Transport

/// What a node's file remembers of its time. All times are milliseconds since 1970, and 0 stands for none.
///
///     six numbers as u64, flags u8, `lead` u64
package struct SavedTime: Hashable, Sendable {
    /// The last time that had certainly come.
    package var confirmed: Int64 = 0
    /// The last time on which the clocks of two machines have agreed.
    package var agreed: Int64 = 0
    /// The id of the node's timeline. A peer that is still on it knows how long this node was off.
    package var timeline: Int64 = 0
    /// The `WallReading.expiryLead` of the node's expiries.
    package var lead: Int64 = 0
    /// For how long the node has run on a time that waits for its confirmation.
    package var probation: Int64 = 0
    /// The expiries that the node has set from this time on may be too early.
    package var slowSince: Int64 = 0
    /// The time that the node had reached, if it had a reason to take it for slow.
    package var slowUntil: Int64 = 0
    /// Whether the node's time was `confirmed`, and so were the stamps of the next minutes.
    package var isConfirmed: Bool = false
    /// Whether the machine's clock was found wrong in that run.
    package var wasClockWrong: Bool = false

    /// The memory of a new file.
    package init() {}

    var encoded: [UInt8] {
        var bytes: [UInt8] = []
        for number in [confirmed, agreed, timeline, probation, slowSince, slowUntil] {
            bytes.append(bigEndian: UInt64(clamping: number))
        }
        bytes.append(UInt8(bits: isConfirmed, wasClockWrong))
        bytes.append(bigEndian: UInt64(clamping: lead))
        return bytes
    }

    init(from reader: inout ByteReader) throws {
        func number() throws -> Int64 {
            min(Int64(clamping: try reader.integer(UInt64.self)), HybridTime.maxMilliseconds)
        }
        (confirmed, agreed, timeline) = (try number(), try number(), try number())
        (probation, slowSince, slowUntil) = (try number(), try number(), try number())
        let flags: UInt8 = try reader.integer()
        (isConfirmed, wasClockWrong) = (flags & 1 != 0, flags & 2 != 0)
        // The files of 0.7.0 end here, and those of 0.8.0 have a time since 1970.
        if !reader.isAtEnd, case let last = try number(), last < confirmed / 2 { lead = last }
    }
}
