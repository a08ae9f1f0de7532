package import ACSReplicatedData
package import Transport

/// Messages of a reconciliation: the exchange in which two replicas find and repair their differences. Integers are
/// big-endian. Each message begins with the version u8 and the kind u8:
///
///     open      1, its version again u8, highest version u8, node u64, site u64 or 0, cluster (33
///               bytes, see `ClusterIdentity`), root u128, count u64, 256 x u64 sums if count > 0, `ReconciliationTerms`
///     sums      2, then per differing top: top u8, 256 x u64
///     digests   3, then per bucket: bucket u16, count u32, count x (key hash u64, row hash u64). With bit 31 of count
///               set, this is a part of the bucket, and its first and last key hash, u64 each, come before the entries
///     rows      4, rows to the end
///     wants     5, then per bucket: bucket u16, count u32, count x key hash u64
///     finish    6
///     done      7, flags u8 (bit 0: the donor is synced, 1: it could not store all that it was sent, 2: it lacks
///                 the initiator's watermark, 3: it has stored the initiator's roster)
///     refusal   8, reason u8
///     push      9, flags u8 (bit 0: it reaches everyone), sender u64, a changes message
///     accepted 10, confirmed time u64 in ms since 1970, then heads of streams, at most 4,097: origin u64, start u64,
///               head u64 each
///     cluster  11, cluster (33 bytes)
///     collection 12, the parts of a `GCState`, then perhaps its `OfflineStarts`
///     proposal   13, a `Watermark`, then tombstones to the end
///     refused    14, tombstones to the end, each with the key and the stamp of presence of a refused row
///
/// An `open` of version 3 ends with the last key of an interrupted bulk load or of a backfill: kind u8, then the text
/// to the end. In place of `accepted` the donor sends the rows after that key in key order, and an empty `rows` message.
/// The initiator then opens again in version 2.
///
/// A donor may compress `rows` and `sums`: see `ReconciliationMessage+Compression`.
///
/// If the terms ask for edits and some still wait, `done` has bit 4, and ends with their lag: u32 in ms. Bit 5 says that
/// the donor has left a row out, and bit 6 that its roster has every node that it waits for.
/// An initiator that has left a row out sends empty `digests`.
///
/// Each message has the first version with its layout. `refusal`, and `open` up to its highest version, have this layout in
/// every version.
///
/// If the digests in the terms differ, the donor sends `collection` in place of `accepted`. The initiator sends its own,
/// then its proposal if it has one, and opens again.
///
/// Sums compare only where both sides hash with one key. So the side whose cluster gives way first takes over the other
/// one's. A donor does so before it accepts. An initiator gets a `cluster` message in place
/// of `accepted`, and opens again.
///
/// The initiator opens, and the donor accepts. With equal roots the donor sends `done`. An empty initiator gets all
/// rows in key order, then `done`. Otherwise the donor sends the sums of every top that differs, and an empty `sums`
/// message. Then rounds follow until the initiator finishes: digests from the initiator, rows and one `wants` message
/// from the donor, the wanted rows from the initiator, and an empty `rows` message. A side that looks through many
/// equal rows sends empty `rows` messages, so that the other one sees it work. Each side may send the `LeadingRow` unasked:
/// the donor before its first rows, and the initiator before its first digests.
///
/// A push is no reconciliation. It brings changes that are too large for a broadcast, and its sender waits for `done`.
package enum ReconciliationMessage: Hashable, Sendable {
    case open(Open)
    /// The `open` of a node that does not speak this node's version. The rest of it is not read.
    case foreignOpen(ClosedRange<UInt8>)
    case sums([TopSums])
    case digests([BucketDigests])
    case rows([EncodedRow])
    case wants([BucketWant])
    case finish
    case done(Done)
    /// The reconciliation begins. Carries the donor's confirmed time, and how far streams have come, counting only
    /// changes in the donor's store.
    case accepted(wallMilliseconds: UInt64, heads: [ReplicationMessage.StreamHead] = [])
    case refusal(Refusal)
    case push(Push)
    /// The donor's cluster. The initiator takes it over before it opens again.
    case cluster(ClusterIdentity)
    case gc(GCState)
    case proposal(Proposal)
    /// Rows of a rejoining replica that the donor's filter keeps out.
    case refused([EncodedRow])

    /// Opens a reconciliation.
    package struct Open: Hashable, Sendable {
        /// The highest version that the sender speaks.
        package var highestVersion: UInt8 = WireVersion.current
        package var node: NodeID
        /// The cluster whose key the sums were made with.
        package var cluster: ClusterIdentity
        /// Root and count of the sender's tree.
        package var summary: TreeSummary
        /// The 256 sums below the root; empty for an empty replica.
        package var topSums: [UInt64]
        /// By default those of an ordinary reconciliation.
        package var terms = ReconciliationTerms(ReconciliationPlan(), digest: 0, isRejoining: false)
        /// See `TopSums.resumeKey` and `ReconciliationPlan.backfillKey`.
        package var resumeKey: RowKey?
        /// Among separate sites, the site of the side that is not the hub. Both compare its rows and the shared ones.
        package var site: SiteID?
    }

    /// The donor's last message.
    package struct Done: Hashable, Sendable {
        /// The donor is synced.
        package var isSynced: Bool
        /// The donor has stored all rows that it was sent.
        package var hasAll: Bool
        /// The donor lacks the initiator's watermark.
        package var isBehind = false
        /// The donor has stored the initiator's roster.
        package var hasRoster = false
        /// See `ReconciliationOutcome.hasSkipped`.
        package var hasSkipped: Bool = false
        /// See `ReplicationEngine.rosterNamesAll`.
        package var rosterNamesAll: Bool = false
        /// See `EditBarrier.lagMilliseconds`, as of the arrival of `open`. It is 0 unless the terms ask for edits.
        package var editLagMilliseconds: UInt32 = 0
    }

    /// `done` of a donor that has stored all rows that it was sent.
    package static func done(isSynced: Bool) -> ReconciliationMessage { .done(Done(isSynced: isSynced, hasAll: true)) }

    /// The state for a meeting. It always has a list of offline starts, even an empty one.
    static func gc(meeting state: GCState) -> ReconciliationMessage {
        var state: GCState = state
        state.offlineStarts = state.offlineStarts ?? OfflineStarts()
        return .gc(state)
    }

    /// The bucket sums below one top.
    package struct TopSums: Hashable, Sendable {
        /// Which of the 256 tops it is.
        package var top: UInt8
        /// The 256 bucket sums, shortened to eight bytes.
        package var sums: [UInt64]
    }

    /// Changes that are too large for a broadcast.
    package struct Push: Hashable, Sendable {
        /// The sender pushes them to all of its peers, so that no relay is needed.
        package var reachedEveryone: Bool
        package var sender: NodeID
        /// A changes message, encoded.
        package var changes: [UInt8]
    }

    /// Why a peer refuses a reconciliation.
    package enum Refusal: UInt8, Hashable, Sendable {
        /// Too many reconciliations at once, or another node was meant: try again soon, or another donor.
        case busy = 1
        /// The two nodes speak no common version.
        case otherVersion = 2
        /// The two nodes have the same id, since a database was copied.
        case sameNode = 3
        /// The two clusters exchange nothing: see `ClusterIdentity.isForeign`.
        case otherCluster = 4
    }

    /// Why a message cannot be decoded.
    package typealias Failure = ReplicationMessage.Failure

    /// The layout of an `open` with a key. That of any other is 2.
    static let resumeVersion: UInt8 = 3
    /// Heads in one `accepted`, at most: those of all followed streams, and the donor's own.
    package static let maxHeads = 4_097
    /// The approximate size of messages with rows or digests.
    package static let targetBytes: Int = ReadLimit.usualPageBytes

    /// The bytes of the message.
    package func encoded() -> [UInt8] {
        switch self {
        case .open(let open): return Self.encode(open)
        case .foreignOpen(let versions): return Self.openHeader(versions.lowerBound, versions.upperBound)
        case .sums(let tops):
            var bytes = Self.header(2)
            bytes.reserveCapacity(2 + tops.count * (1 + HashTree.fanOut * 8))
            for top in tops {
                bytes.append(top.top)
                for sum in top.sums { bytes.append(bigEndian: sum) }
            }
            return bytes
        case .digests(let buckets):
            var bytes = Self.header(3)
            for bucket in buckets {
                let isWhole = bucket.span == BucketDigests.whole(bucket.bucket)
                bytes.append(bigEndian: bucket.bucket)
                bytes.append(bigEndian: UInt32(bucket.entries.count) | (isWhole ? 0 : Self.partFlag))
                if !isWhole {
                    bytes.append(bigEndian: bucket.span.lowerBound)
                    bytes.append(bigEndian: bucket.span.upperBound)
                }
                for entry in bucket.entries {
                    bytes.append(bigEndian: entry.keyHash)
                    bytes.append(bigEndian: entry.rowHash)
                }
            }
            return bytes
        case .rows(let rows): return Self.header(4) + rows.flatMap(\.bytes)
        case .refused(let rows): return Self.header(14) + rows.flatMap(\.bytes)
        case .gc(let state):
            var bytes: [UInt8] = Self.header(12) + GCState.Part.allCases.flatMap(state.encoded)
            state.offlineStarts?.append(to: &bytes)
            return bytes
        case .proposal(let proposal):
            var bytes = Self.header(13)
            proposal.watermark.append(to: &bytes)
            return bytes + proposal.tombstones.flatMap(\.bytes)
        case .wants(let wants):
            var bytes = Self.header(5)
            for want in wants {
                bytes.append(bigEndian: want.bucket)
                bytes.append(bigEndian: UInt32(want.keyHashes.count))
                for hash in want.keyHashes { bytes.append(bigEndian: hash) }
            }
            return bytes
        case .finish: return Self.header(6)
        case .done(let done):
            let hasLag: Bool = done.editLagMilliseconds > 0
            var bytes: [UInt8] = Self.header(7)
            bytes.append(
                UInt8(
                    bits: done.isSynced, !done.hasAll, done.isBehind, done.hasRoster, hasLag, done.hasSkipped,
                    done.rosterNamesAll))
            if hasLag { bytes.append(bigEndian: done.editLagMilliseconds) }
            return bytes
        case .accepted(let wallMilliseconds, let heads):
            var bytes = Self.header(10)
            bytes.append(bigEndian: wallMilliseconds)
            for head in heads.prefix(Self.maxHeads) { head.append(to: &bytes) }
            return bytes
        case .refusal(let refusal): return Self.header(8) + [refusal.rawValue]
        case .push(let push):
            var bytes = Self.header(9) + [push.reachedEveryone ? 1 : 0]
            bytes.append(bigEndian: push.sender.rawValue)
            return bytes + push.changes
        case .cluster(let cluster):
            var bytes = Self.header(11)
            cluster.append(to: &bytes)
            return bytes
        }
    }

    /// Packs rows into messages of about `targetBytes` each; none for no rows.
    package static func rowMessages(_ rows: [EncodedRow], as kind: ([EncodedRow]) -> Self = Self.rows) -> [[UInt8]] {
        pack(rows.parts.lazy.map(\.bytes), as: kind)
    }

    /// The same for the encodings of rows that need no parts.
    static func pack(_ rows: some Sequence<ArraySlice<UInt8>>, as kind: ([EncodedRow]) -> Self) -> [[UInt8]] {
        let header = kind([]).encoded()
        var messages: [[UInt8]] = []
        var current = header
        for row in rows {
            if current.count > headerBytes && current.count + row.count > targetBytes {
                messages.append(current)
                current = header
                current.reserveCapacity(targetBytes)
            }
            current += row
        }
        if current.count > headerBytes { messages.append(current) }
        return messages
    }

    private static let headerBytes = 2
    static let partFlag: UInt32 = 1 << 31

    private static func header(_ kind: UInt8) -> [UInt8] { [kind < 12 ? 1 : 2, kind] }

    private static func openHeader(_ lowest: UInt8, _ highest: UInt8) -> [UInt8] { [lowest, 1, lowest, highest] }

    private static func encode(_ open: Open) -> [UInt8] {
        var bytes = openHeader(open.resumeKey == nil ? 2 : resumeVersion, open.highestVersion)
        bytes.append(bigEndian: open.node.rawValue)
        bytes.append(bigEndian: open.site?.rawValue ?? 0)
        open.cluster.append(to: &bytes)
        bytes.append(bigEndian: open.summary.root)
        bytes.append(bigEndian: open.summary.count)
        for sum in open.topSums { bytes.append(bigEndian: sum) }
        open.terms.append(to: &bytes)
        if let key = open.resumeKey { bytes += [key.kind.rawValue] + key.text.utf8 }
        return bytes
    }
}
