package import Transport

/// One time for each of some nodes. Vectors form a lattice: `join` keeps the later time of each node.
///
///     count u16, then count x (node u64, time u64), ascending by node
package struct VersionVector: Hashable, Sendable {
    /// Most nodes in one vector.
    package static let maxCount = 8_192

    private var times: [NodeID: HybridTime] = [:]

    package init() {}

    /// Whether no node has a time.
    package var isEmpty: Bool { times.isEmpty }

    /// Whether further nodes find no room.
    var isFull: Bool { times.count >= Self.maxCount }

    /// The time of a node; `nil`: it has none.
    package subscript(node: NodeID) -> HybridTime? { times[node] }

    /// Whether the stamp is no later than the time of its origin.
    func covers(_ stamp: Stamp) -> Bool { times[stamp.origin].map { stamp.time <= $0 } ?? false }

    /// Whether each time of `other` is covered.
    package func includes(_ other: Self) -> Bool { other.times.allSatisfy { covers(Stamp(time: $1, origin: $0)) } }

    /// Makes the vector cover the stamp. A full vector ignores new nodes.
    package mutating func raise(to stamp: Stamp) {
        guard !covers(stamp), !isFull || times[stamp.origin] != nil else { return }
        times[stamp.origin] = stamp.time
    }

    /// Keeps the later time of each node.
    package mutating func join(_ other: Self) { for stamp in other.stamps { raise(to: stamp) } }

    func filter(_ isIncluded: (Stamp) -> Bool) -> Self {
        var vector = self
        vector.times = times.filter { isIncluded(Stamp(time: $1, origin: $0)) }
        return vector
    }

    func mapTimes(_ transform: (HybridTime) -> HybridTime) -> Self {
        var vector = self
        vector.times = times.mapValues(transform)
        return vector
    }

    var stamps: [Stamp] { times.map { Stamp(time: $1, origin: $0) }.sorted { $0.origin < $1.origin } }

    func append(to bytes: inout [UInt8]) {
        bytes.append(bigEndian: UInt16(times.count))
        for stamp in stamps {
            bytes.append(bigEndian: stamp.origin.rawValue)
            bytes.append(bigEndian: stamp.time.rawValue)
        }
    }

    init(from reader: inout ByteReader) throws {
        var last: NodeID?
        for _ in 0..<(try reader.integer(UInt16.self)) {
            let (node, time) = (NodeID(try reader.integer()), HybridTime(rawValue: try reader.integer()))
            guard !isFull, last.map({ $0 < node }) ?? true else { throw RowCodec.Failure.invalid }
            (times[node], last) = (time, node)
        }
    }
}
