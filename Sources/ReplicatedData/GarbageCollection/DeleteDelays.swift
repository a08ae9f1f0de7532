internal import Transport

/// The periods in which deletes may not have reached all replicas.
///
/// A backup from such a period lacks these deletes, so their retention counts from its end. A time of arrival for each
/// tombstone would not do: the node that took a delete has had it all along, and may lead the round.
///
///     count u8, then count x (start u64, end u64), as hybrid times
struct DeleteDelays: Hashable, Sendable {
    static let maxCount: Int = 128
    /// Shorter delays do not count. Periods grow by as much, so that one period covers a whole reconciliation.
    private static let marginMilliseconds: Int64 = 10_000

    private var periods: [ClosedRange<Int64>] = []

    init() {}

    /// Deletes from `start` on may have been missing on some replica until `now`.
    mutating func note(from start: Int64, until now: Int64) {
        guard now - start > Self.marginMilliseconds, now < Stamp.maxMilliseconds else { return }
        var end: Int64 = now + Self.marginMilliseconds
        if let last = periods.last, (now...end).contains(last.upperBound) {
            guard start < last.lowerBound else { return }
            end = periods.removeLast().upperBound
        }
        // A period matters less the shorter and the older it is.
        func weight(_ index: Int) -> Double {
            Double(periods[index].count) / Double(abs(end - periods[index].upperBound) + 1)
        }
        if periods.count >= Self.maxCount, let least = periods.indices.min(by: { weight($0) < weight($1) }) {
            periods.remove(at: least)
        }
        periods.append(max(start - Self.marginMilliseconds, 0)...end)
    }

    /// The age from which a tombstone has been on all replicas for `retention`. A period in the future is of a wrong clock.
    func dueAge(retention: Duration, at now: Int64) -> Duration {
        periods.reduce(retention) { age, period in
            let elapsed: Int64 = now - period.upperBound
            guard elapsed >= -2 * Self.marginMilliseconds, .milliseconds(elapsed) < retention else { return age }
            return max(age, .milliseconds(now - period.lowerBound + 1))
        }
    }

    var encoded: [UInt8] {
        var bytes: [UInt8] = [UInt8(periods.count)]
        for time in periods.flatMap({ [$0.lowerBound, $0.upperBound] }) {
            bytes.append(bigEndian: HybridTime(milliseconds: time).rawValue)
        }
        return bytes
    }

    init(from reader: inout ByteReader) throws {
        for _ in 0..<(try reader.integer(UInt8.self)) {
            let start = HybridTime(rawValue: try reader.integer())
            let end = HybridTime(rawValue: try reader.integer())
            guard start <= end, periods.count < Self.maxCount else { throw RowCodec.Failure.invalid }
            periods.append(start.milliseconds...end.milliseconds)
        }
    }
}
