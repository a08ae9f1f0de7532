package import ACSReplicatedData
internal import Transport

/// Messages of replication outside of reconciliations. Integers are big-endian. Each message begins
/// with a version u8: the first version that has its layout.
///
///     changes    kind u8 1, origin u64, start u64, sequence u64, cluster u64, rows (see `RowCodec`) to the end
///     heartbeat  kind u8 2, see `Heartbeat+Encoding`
///     pull       kind u8 3, origin u64, start u64, then per range of numbers: first u64, count u8
///     question   kind u8 4, sender u64, start u64, then 1 to 15 heads: origin u64, start u64, head u64
///     answer     kind u8 5, the same layout
///     fragment   kind u8 6, see `Fragment`
///     deltas     kind u8 7, as changes, with a `RecordDelta` in place of some rows
///     skip       kind u8 8, origin u64, start u64, first number u64, last number u64, site u64
///
/// If a message has an unknown version, only the version is read.
///
/// A pull asks the origin for changes again. They come whole, and only to the peer that asked.
///
/// `start` grows with every start of the origin. `sequence` numbers its broadcasts from 1 within a start, and `head` is
/// the last number given. `cluster` is the `ClusterHash` of the origin.
package enum ReplicationMessage: Hashable, Sendable {
    case changes(Changes)
    case heartbeat(Heartbeat)
    case pull(Pull)
    /// Asks whether the receiver's store has these streams up to these numbers.
    case question(Heads)
    /// The sender's store has these streams up to these numbers.
    case answer(Heads)
    case fragment(Fragment)
    case deltas(DeltaMessage)
    case skip(Skip)

    /// Rows that clients have committed at the origin.
    package struct Changes: Hashable, Sendable {
        /// The stream that the message belongs to.
        package var stream: StreamID
        /// The number of the message in its stream, from 1.
        package var sequence: UInt64
        /// The cluster of the origin.
        package var cluster = ClusterHash()
        /// The committed rows.
        package var rows: [EncodedRow]
    }

    /// The state of a node, which it sends about once a second.
    package struct Heartbeat: Hashable, Sendable {
        /// The sender's own stream.
        package var stream: StreamID
        /// The last number given in that stream.
        package var head: UInt64
        /// Root and count of the sender's tree.
        package var summary: TreeSummary
        /// The reading of the sender's wall clock, in milliseconds since 1970; 0: none.
        package var wallMilliseconds: UInt64 = 0
        /// The sender is open to clients.
        package var isReady: Bool
        /// See `ReplicationEngine.isSynced`.
        package var isSynced: Bool
        /// The sender began without a row and is not open yet, so that all its data came from other nodes.
        package var isBlank = false
        /// The sender is not synced, and knows of a node that it has not met.
        package var missesNodes = false
        /// The exclusive or of the ids of all replicas that the sender knows, while some of them are away.
        package var replicaSum: UInt64?
        /// The members for which the sender is a witness: all data that each of them had a few seconds ago is at the
        /// sender, by their own messages. The value is the lower half of the exclusive or of their ids and the
        /// sender's; `nil`: it is no witness.
        package var witness: UInt32?
        /// The identity of the sender's cluster, until that is founded. So nodes that begin together need no
        /// reconciliations to become one cluster.
        package var cluster: ClusterIdentity?
        /// How far other nodes' streams that moved lately have come.
        package var others: [StreamHead] = []
        /// See `GCState.shortDigest`.
        package var gcDigest: UInt32 = 0
        /// Only a hub makes one.
        package var report: HubReport?
    }

    /// The last number of a stream that a node knows of.
    package struct StreamHead: Hashable, Sendable {
        package var stream: StreamID
        /// Its last known number.
        package var head: UInt64

        package init(stream: StreamID, head: UInt64) { (self.stream, self.head) = (stream, head) }
    }

    /// The content of a question or an answer.
    package struct Heads: Hashable, Sendable {
        /// The start of the node that asks or answers.
        package var sender: StreamID
        /// 1 to `SyncToken.maxHeads`.
        package var heads: [StreamHead]
    }

    /// Asks the origin for changes that were lost.
    package struct Pull: Hashable, Sendable {
        /// Numbers that one pull may ask for. A reconciliation repairs larger gaps.
        package static let maxNumbers = 64

        /// A stream of the node that is asked.
        package var stream: StreamID
        /// Ascending, not empty, at most `maxNumbers` numbers in all.
        package var ranges: [ClosedRange<UInt64>]
    }

    /// Numbers of a hub's stream that have nothing for one site.
    package struct Skip: Hashable, Sendable {
        package var stream: StreamID
        /// From 1 on.
        package var numbers: ClosedRange<UInt64>
        /// The receiver's address may have passed to another site.
        package var site: SiteID
    }

    /// The second byte of each message.
    package enum Kind: UInt8, Hashable, Sendable {
        case changes = 1, heartbeat, pull, question, answer, fragment, deltas, skip
    }

    /// Why a message cannot be decoded.
    package enum Failure: Error, Hashable, Sendable {
        case malformed
        case unknownKind
        case unknownVersion(UInt8)
        /// Changes with rows of an unknown kind.
        case unknownRecord
    }

    /// The first bytes of known messages. A message keeps the version in which its layout began.
    static let layouts: ClosedRange<UInt8> = 1...WireVersion.current

    /// The size of `changesHeader`.
    static let changesHeaderBytes: Int = 34

    /// The beginning of a changes message. The encoded rows follow it, and none has a later `wireVersion`. The array
    /// has room for `rowBytes` of them.
    package static func changesHeader(
        stream: StreamID, sequence: UInt64, cluster: ClusterHash = ClusterHash(), version: UInt8 = 1, rowBytes: Int = 0
    ) -> [UInt8] {
        var bytes: [UInt8] = beginning(of: .changes, version: version, extraBytes: rowBytes)
        bytes.append(bigEndian: stream.origin.rawValue)
        bytes.append(bigEndian: stream.start)
        bytes.append(bigEndian: sequence)
        cluster.append(to: &bytes)
        return bytes
    }

    /// The bytes of a heartbeat.
    package static func encode(_ heartbeat: Heartbeat) -> [UInt8] {
        var bytes = [heartbeat.replicaSum == nil ? 2 : WireVersion.deltas, Kind.heartbeat.rawValue]
        heartbeat.append(to: &bytes)
        return bytes
    }

    /// The bytes of a pull.
    package static func encode(_ pull: Pull) -> [UInt8] {
        var bytes = [1, Kind.pull.rawValue]
        bytes.append(bigEndian: pull.stream.origin.rawValue)
        bytes.append(bigEndian: pull.stream.start)
        for range in pull.ranges {
            bytes.append(bigEndian: range.lowerBound)
            bytes.append(UInt8(clamping: range.count))
        }
        return bytes
    }

    /// The bytes of a skip.
    package static func encode(_ skip: Skip) -> [UInt8] {
        var bytes: [UInt8] = beginning(of: .skip, version: WireVersion.current)
        StreamHead(stream: skip.stream, head: skip.numbers.lowerBound).append(to: &bytes)
        bytes.append(bigEndian: skip.numbers.upperBound)
        bytes.append(bigEndian: skip.site.rawValue)
        return bytes
    }

    /// The bytes of a question or an answer.
    package static func encode(_ heads: Heads, as kind: Kind) -> [UInt8] {
        var bytes: [UInt8] = beginning(of: kind, version: WireVersion.records)
        bytes.append(bigEndian: heads.sender.origin.rawValue)
        bytes.append(bigEndian: heads.sender.start)
        for head in heads.heads { head.append(to: &bytes) }
        return bytes
    }

    /// The first two bytes of a message, with room for a header or for one head.
    private static func beginning(of kind: Kind, version: UInt8, extraBytes: Int = 0) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(48 + extraBytes)
        bytes.append(version)
        bytes.append(kind.rawValue)
        return bytes
    }

    /// The stream and the number of a changes message in any form, from the header alone; `nil` for any other.
    package static func number(of bytes: ArraySlice<UInt8>) -> (stream: StreamID, sequence: UInt64)? {
        var reader = ByteReader(bytes)
        guard let version = try? reader.integer(UInt8.self), layouts.contains(version),
            let kind = try? Kind(rawValue: reader.integer()), kind == .changes || kind == .fragment || kind == .deltas,
            let stream = try? StreamID(from: &reader),
            let sequence = try? reader.integer(UInt64.self)
        else { return nil }
        return (stream, sequence)
    }

    /// Decodes a message of any kind.
    package static func decode(_ bytes: ArraySlice<UInt8>) throws(Failure) -> Self {
        do {
            return try read(ByteReader(bytes))
        } catch let failure as Failure {
            throw failure
        } catch RowCodec.Failure.unknownKind {
            throw .unknownRecord
        } catch {
            throw .malformed
        }
    }

    private static func read(_ initial: ByteReader) throws -> Self {
        var reader = initial
        let version = try reader.integer(UInt8.self)
        guard layouts.contains(version) else { throw Failure.unknownVersion(version) }
        switch Kind(rawValue: try reader.integer()) {
        case .changes:
            var changes: Changes = try readChangesHeader(&reader)
            changes.rows = try RowCodec.decodeAll(from: &reader)
            guard changes.rows.allSatisfy({ $0.wireVersion <= version }) else { throw Failure.unknownRecord }
            return .changes(changes)
        case .deltas where version >= WireVersion.deltas:
            return .deltas(try DeltaMessage(try readChangesHeader(&reader), from: &reader))
        case .heartbeat where version > 1: return .heartbeat(try Heartbeat(from: &reader, version: version))
        case .pull: return .pull(try readPull(&reader))
        case .question where version >= WireVersion.records: return .question(try readHeads(&reader))
        case .answer where version >= WireVersion.records: return .answer(try readHeads(&reader))
        case .fragment where version == Fragment.version: return .fragment(try Fragment(from: &reader))
        case .skip where version == WireVersion.current:
            let (first, last): (StreamHead, UInt64) = (try StreamHead(from: &reader), try reader.integer())
            guard let site = SiteID(rawValue: try reader.integer()), first.head > 0, first.head <= last, reader.isAtEnd
            else { throw Failure.malformed }
            return .skip(Skip(stream: first.stream, numbers: first.head...last, site: site))
        case .heartbeat, .question, .answer, .fragment, .deltas, .skip, nil: throw Failure.unknownKind
        }
    }

    private static func readChangesHeader(_ reader: inout ByteReader) throws -> Changes {
        let stream = try StreamID(from: &reader)
        let sequence = try reader.integer(UInt64.self)
        guard sequence > 0 else { throw Failure.malformed }
        return Changes(stream: stream, sequence: sequence, cluster: try ClusterHash(from: &reader), rows: [])
    }

    private static func readHeads(_ reader: inout ByteReader) throws -> Heads {
        var heads = Heads(sender: try StreamID(from: &reader), heads: [])
        repeat {
            guard heads.heads.count < SyncToken.maxHeads else { throw Failure.malformed }
            heads.heads.append(try StreamHead(from: &reader))
        } while !reader.isAtEnd
        return heads
    }

    private static func readPull(_ reader: inout ByteReader) throws -> Pull {
        let stream = try StreamID(from: &reader)
        var ranges: [ClosedRange<UInt64>] = []
        var count = 0
        repeat {
            let first = try reader.integer(UInt64.self)
            let length = try reader.integer(UInt8.self)
            let (last, overflow) = first.addingReportingOverflow(UInt64(length))
            // `last` is one past the range.
            guard first > (ranges.last?.upperBound ?? 0), length > 0, !overflow else { throw Failure.malformed }
            ranges.append(first...(last - 1))
            count += Int(length)
            guard count <= Pull.maxNumbers else { throw Failure.malformed }
        } while !reader.isAtEnd
        return Pull(stream: stream, ranges: ranges)
    }
}
