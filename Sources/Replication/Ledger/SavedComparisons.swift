internal import Transport

/// The wall times of a node's comparisons, in the file that has its rows. So an old copy has equally old times.
///
///     sum of the former replicas' ids u64, wall times, informed times (two `VersionVector`s)
package struct SavedComparisons: Hashable, Sendable {
    /// The times hold only until a further replica goes: see `Ledger.capComparisons`.
    private var formerSum: UInt64 = 0
    private var walls = VersionVector()
    private var informed = VersionVector()

    init() {}

    init(under roster: Roster) { formerSum = roster.formerIDs.reduce(0) { $0 ^ $1.rawValue } }

    var isEmpty: Bool { walls.isEmpty }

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

    mutating func add(_ comparison: PeerComparison?, with node: NodeID, upTo limit: Int64) {
        guard var comparison, comparison.namesAll else { return }
        comparison.isTogether = false
        func stamp(_ time: Int64) -> Stamp {
            Stamp(time: HybridTime(milliseconds: max(0, min(time, limit))), origin: node)
        }
        walls.raise(to: stamp(comparison.wallMilliseconds))
        informed.raise(to: stamp(comparison.settledMilliseconds))
    }

    subscript(node: NodeID, roster: Roster) -> PeerComparison? {
        guard let wall = walls[node]?.milliseconds, formerSum == Self(under: roster).formerSum else { return nil }
        return PeerComparison(
            until: .zero, wallMilliseconds: wall, namesAll: true,
            informedMilliseconds: informed[node]?.milliseconds ?? 0)
    }
}
