package import Transport

/// The wall times of a node's comparisons, in the file that has its rows. So an old copy has equally old times.
///
///     sum of the former replicas' ids u64, wall times, informed times (two `VersionVector`s)
package struct SavedComparisons: Hashable, Sendable {
    /// The times hold only until a further replica goes, which may have handed rows to a compared one.
    private var formerSum: UInt64 = 0
    private var walls = VersionVector()
    private var informed = VersionVector()

    package init() {}

    /// No comparison so far. Later ones hold while the roster has the same former replicas.
    package init(under roster: Roster) { formerSum = roster.formerIDs.reduce(0) { $0 ^ $1.rawValue } }

    /// Whether no comparison is noted.
    package var isEmpty: Bool { walls.isEmpty }

    var encoded: [UInt8] {
        guard !isEmpty else { return [] }
        var bytes: [UInt8] = []
        bytes.append(bigEndian: formerSum)
        walls.append(to: &bytes)
        informed.append(to: &bytes)
        return bytes
    }

    init(from reader: inout ByteReader) throws {
        formerSum = try reader.integer()
        (walls, informed) = (try VersionVector(from: &reader), try VersionVector(from: &reader))
    }

    /// Notes a comparison: this file has the replica's writes up to `wall`, and the replica those of all others up to
    /// `informed`.
    package mutating func add(wall: Int64, informed: Int64, of node: NodeID) {
        walls.raise(to: Stamp(time: HybridTime(milliseconds: max(0, wall)), origin: node))
        self.informed.raise(to: Stamp(time: HybridTime(milliseconds: max(0, informed)), origin: node))
    }

    /// The times that `add` has got; `nil`: there are none, or a replica has gone since.
    package subscript(node: NodeID, roster: Roster) -> (wall: Int64, informed: Int64)? {
        guard let wall = walls[node]?.milliseconds, formerSum == Self(under: roster).formerSum else { return nil }
        return (wall, informed[node]?.milliseconds ?? 0)
    }
}
