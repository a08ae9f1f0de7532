internal import Transport

/// The writes to a record that a writer had seen: a version vector, with one time for all nodes that wrote long ago. It
/// only guides the rebuilding of a delta. The checksum decides.
///
///     rest     u64
///     latest   u8 count, and that many stamps
struct Horizon: Hashable, Sendable {
    /// The nodes that are named at least, if as many have written, and at most.
    private static let namedCounts: ClosedRange<Int> = 4...64
    /// A write of this age is hardly in transit any more.
    private static let settledMilliseconds: Int64 = 10_000

    private var rest: HybridTime = .zero
    /// Descending.
    private(set) var latest: [Stamp] = []

    /// `time`: that of the write over this record.
    init(of record: UserRecord, at time: HybridTime) {
        var times: [NodeID: HybridTime] = [record.presence.stamp.origin: record.presence.stamp.time]
        func note(_ stamp: Stamp) {
            if stamp != record.presence.stamp, stamp.time > times[stamp.origin] ?? .zero {
                times[stamp.origin] = stamp.time
            }
        }
        for field in [record.fields, record.entries].joined() {
            note(field.stamp)
            note(field.life)
        }
        let all: [Stamp] = times.map { Stamp(time: $0.value, origin: $0.key) }.sorted(by: >)
        let recentCount: Int = all.count { time.milliseconds - $0.time.milliseconds < Self.settledMilliseconds }
        let count: Int = min(max(recentCount, Self.namedCounts.lowerBound), Self.namedCounts.upperBound)
        latest = Array(all.prefix(count))
        rest = all.dropFirst(count).first?.time ?? .zero
    }

    init(from reader: inout ByteReader) throws {
        rest = HybridTime(rawValue: try reader.integer())
        let count: Int = Int(try reader.integer(UInt8.self))
        guard count <= Self.namedCounts.upperBound else { throw RowCodec.Failure.invalid }
        for _ in 0..<count { latest.append(try Stamp(from: &reader)) }
    }

    func append(to bytes: inout [UInt8]) {
        bytes.append(bigEndian: rest.rawValue)
        bytes.append(UInt8(latest.count))
        for stamp in latest { stamp.append(to: &bytes) }
    }

    func covers(_ field: UserRecord.Field) -> Bool { covers(field.stamp) && covers(field.life) }

    private func covers(_ stamp: Stamp) -> Bool {
        stamp.time <= rest || latest.contains { $0.origin == stamp.origin && $0.time >= stamp.time }
    }
}
