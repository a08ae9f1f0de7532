internal import Transport

/// The versions of the latest merges in which a write has lost unseen. A receipt may yet show that it has lost to a repeat.
/// They are neither stored nor rolled back: without them the write stays a conflict. See DESIGN.md, "Corrections".
package struct ContestedMerges: Sendable {
    /// One merge.
    package struct Merge: Sendable {
        let key: RowKey
        private let rows: [[UInt8]]
        /// The conflicts that this node has found in them.
        var listed: [Conflict]
        let milliseconds: Int64

        package init(_ versions: [EncodedRow], listed: [Conflict], at wall: WallReading) {
            key = versions[0].key
            // A slice would keep the whole message alive.
            rows = versions.map { Array($0.bytes) }
            self.listed = listed.map(\.copy)
            milliseconds = wall.milliseconds
        }

        var versions: [UserRecord] {
            rows.compactMap { (bytes: [UInt8]) -> UserRecord? in
                var reader = ByteReader(bytes)
                return try? RowCodec.decode(from: &reader).record
            }
        }

        func has(_ row: EncodedRow) -> Bool { rows.contains { $0.elementsEqual(row.bytes) } }

        fileprivate var bytes: Int {
            listed.reduce(rows.reduce(256) { $0 + $1.count }) { $0 + 512 + $1.lost.bytes.count + $1.kept.bytes.count }
        }
    }

    /// For both generations together.
    static let maxBytes: Int = 16 << 20
    /// For one record.
    static let maxCount: Int = 16
    /// A merge is forgotten before the receipts that it was judged by.
    static let lifeMilliseconds: Int64 = 86_400_000

    private var young: [RowKey: [Merge]] = [:]
    private var old: [RowKey: [Merge]] = [:]
    private var youngBytes: Int = 0

    /// Creates an empty list.
    package init() {}

    /// Adds a merge, and forgets the oldest ones. Returns whether it may settle the conflict of an earlier assignment.
    package mutating func append(_ merge: Merge) -> Bool {
        guard merge.bytes <= Self.maxBytes / 8 else { return false }
        let earlier: [Merge] = merges(of: merge.key)
        set(earlier + [merge], of: merge.key)
        return earlier.contains { $0.listed.contains(where: \.isAssignment) }
    }

    /// Those of a record, the oldest first.
    func merges(of key: RowKey) -> [Merge] { young[key] ?? old[key] ?? [] }

    mutating func set(_ merges: [Merge], of key: RowKey) {
        let kept: [Merge] = merges.suffix(Self.maxCount)
        let bytes: Int = kept.reduce(0) { $0 + $1.bytes }
        youngBytes -= young.removeValue(forKey: key)?.reduce(0) { $0 + $1.bytes } ?? 0
        old[key] = nil
        guard !kept.isEmpty, bytes <= Self.maxBytes / 2 else { return }
        if youngBytes + bytes > Self.maxBytes / 2 {
            old = exchange(&young, with: [:])
            youngBytes = 0
        }
        young[key] = kept
        youngBytes += bytes
    }
}

extension Conflict {
    /// The conflict with bytes of its own.
    var copy: Conflict {
        func own(_ value: FieldValue) -> FieldValue { FieldValue(tag: value.tag, bytes: Array(value.bytes)[...]) }
        var copy = Conflict(
            key: key, field: Array(field)[...], lost: own(lost), kept: own(kept), stamp: stamp,
            isAssignment: isAssignment)
        copy.seen = seen
        return copy
    }
}
