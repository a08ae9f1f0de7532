internal import Transport

/// For each record, a time that none of its collected tombstones exceeds.
///
/// The watermark's time is such a bound for all records. This one is tighter, from the rounds that the process has taken part
/// in. Keys share slots, so the size is limited, and a bound may be too late but never too early.
struct CollectedKeys: Sendable {
    private static let slotCount: UInt16 = 16_384

    private let unknownUpTo: HybridTime
    private var times: [UInt16: HybridTime] = [:]

    /// Any key may be among the tombstones that this watermark stands for.
    init(under watermark: Watermark) { unknownUpTo = watermark.time }

    subscript(key: RowKey) -> HybridTime {
        times.isEmpty ? unknownUpTo : max(unknownUpTo, times[Self.slot(of: key)] ?? .zero)
    }

    /// Notes the tombstones of a round.
    mutating func add(_ tombstones: [EncodedRow]) {
        for record in tombstones.compactMap(\.record) {
            let slot: UInt16 = Self.slot(of: record.key)
            times[slot] = max(record.life.time, times[slot] ?? .zero)
        }
    }

    private static func slot(of key: RowKey) -> UInt16 {
        UInt16(truncatingIfNeeded: SipHash(key0: 0, key1: 0).hash(Array(key.text.utf8))) % slotCount
    }
}
