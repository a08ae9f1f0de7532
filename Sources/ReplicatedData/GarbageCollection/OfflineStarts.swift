package import Transport

/// For each node, its latest starts that have `OfflineWrites`. A time stands for the writes of its
/// start from then on. Reconciliations spread these lists, so they reach every replica before a delete of such a row is collected.
///
///     count u16, then count x (node u64, count u8, count x time u64), each ascending
package struct OfflineStarts: Hashable, Sendable {
    static let maxCount: Int = 64
    /// With so many nodes, a whole `GCState` still fits into one message. Those with the latest starts stay.
    static let maxNodeCount: Int = 256

    private var times: [NodeID: [HybridTime]] = [:]

    /// Lists no start.
    package init() {}

    var isEmpty: Bool { times.isEmpty }

    /// Ascending.
    subscript(node: NodeID) -> [HybridTime] { times[node] ?? [] }

    /// Whether this start is listed, or may have been dropped for later ones.
    func mayKnow(_ start: HybridTime, of node: NodeID) -> Bool {
        let listed: [HybridTime] = self[node]
        let isBeforeOwn: Bool = listed.count >= Self.maxCount && listed.allSatisfy { start < $0 }
        let isBeforeOthers: Bool =
            times.count >= Self.maxNodeCount && times.values.allSatisfy { start <= $0[$0.count - 1] }
        return listed.contains(start) || isBeforeOwn || isBeforeOthers
    }

    mutating func add(_ starts: [HybridTime], of node: NodeID) {
        times[node] = Array(Set(times[node, default: []] + starts).sorted().suffix(Self.maxCount))
        guard times.count > Self.maxNodeCount else { return }
        let latest: [Stamp] = times.map { Stamp(time: $1[$1.count - 1], origin: $0) }
        if let oldest = latest.min() { times[oldest.origin] = nil }
    }

    mutating func join(_ other: Self) {
        for (node, starts) in other.sorted where starts != times[node] { add(starts, of: node) }
    }

    private var sorted: [(key: NodeID, value: [HybridTime])] { times.sorted { $0.key < $1.key } }

    package func append(to bytes: inout [UInt8]) {
        bytes.append(bigEndian: UInt16(times.count))
        for (node, starts) in sorted {
            bytes.append(bigEndian: node.rawValue)
            bytes.append(UInt8(starts.count))
            for start in starts { bytes.append(bigEndian: start.rawValue) }
        }
    }

    /// Reads what `append` has written.
    package init(from reader: inout ByteReader) throws {
        var last: NodeID?
        for _ in 0..<(try reader.integer(UInt16.self)) {
            let (node, count): (NodeID, Int) = (NodeID(try reader.integer()), Int(try reader.integer(UInt8.self)))
            let starts: [HybridTime] = try (0..<count).map { _ in HybridTime(rawValue: try reader.integer()) }
            let isAscending: Bool = last.map { $0 < node } ?? true && zip(starts, starts.dropFirst()).allSatisfy(<)
            guard isAscending, (1...Self.maxCount).contains(count), times.count < Self.maxNodeCount else {
                throw RowCodec.Failure.invalid
            }
            (times[node], last) = (starts, node)
        }
    }
}
