internal import DequeModule
internal import Transport

/// A piece of a `changes` message that is too large for one message of the transport.
///
///     fragment  kind u8 6, origin u64, start u64, sequence u64, checksum u64, index u8, count u8, bytes to the end
package struct Fragment: Hashable, Sendable {
    /// What all fragments of one message have in common.
    struct Whole: Hashable, Sendable {
        let stream: StreamID
        let sequence: UInt64
        /// A copy of a database gives the same number to other changes, and their fragments must not mix.
        let checksum: UInt64
        let count: UInt8
    }

    /// The first version that has fragments.
    static let version: UInt8 = 4
    /// A larger message would too often lose a fragment, so it needs an exchange.
    static let maxWholeBytes: Int = 32 * 1024
    private static let maxCount: Int = 32
    private static let headerBytes: Int = 36

    let whole: Whole
    let index: UInt8
    let bytes: ArraySlice<UInt8>

    /// The largest message that fits into fragments of `maxBytes`.
    static func capacity(maxBytes: Int) -> Int { min(maxWholeBytes, (maxBytes - headerBytes) * maxCount) }

    /// The fragments of a `changes` message, of at most `maxBytes` each; `nil`: it is too large for that.
    static func split(_ message: [UInt8], maxBytes: Int) -> [Fragment]? {
        let room: Int = maxBytes - headerBytes
        guard message.count <= capacity(maxBytes: maxBytes),
            let (stream, sequence) = ReplicationMessage.number(of: message[...])
        else { return nil }
        let starts: [Int] = Array(stride(from: 0, to: message.count, by: room))
        let whole = Whole(stream: stream, sequence: sequence, checksum: checksum(message), count: UInt8(starts.count))
        return starts.enumerated().map { Fragment(whole: whole, index: UInt8($0), bytes: message[$1...].prefix(room)) }
    }

    fileprivate static func checksum(_ message: [UInt8]) -> UInt64 {
        UInt64(truncatingIfNeeded: message.withUnsafeBytes { SipHash(key0: 0, key1: 0).hash($0) })
    }

    func encoded() -> [UInt8] {
        var message: [UInt8] = [Self.version, ReplicationMessage.Kind.fragment.rawValue]
        message.reserveCapacity(Self.headerBytes + bytes.count)
        for number in [whole.stream.origin.rawValue, whole.stream.start, whole.sequence, whole.checksum] {
            message.append(bigEndian: number)
        }
        message += [index, whole.count]
        message += bytes
        return message
    }
}

extension Fragment {
    init(from reader: inout ByteReader) throws {
        let (stream, sequence): (StreamID, UInt64) = (try StreamID(from: &reader), try reader.integer())
        let checksum: UInt64 = try reader.integer()
        index = try reader.integer()
        whole = Whole(stream: stream, sequence: sequence, checksum: checksum, count: try reader.integer())
        bytes = reader.rest
        guard index < whole.count, whole.count <= Self.maxCount, !bytes.isEmpty, bytes.count <= Self.maxWholeBytes
        else { throw ReplicationMessage.Failure.malformed }
    }
}

/// Joins fragments. A message that stays incomplete is a gap in its stream, like any lost one.
struct Reassembly: Sendable {
    /// Most incomplete messages. The oldest one makes room.
    static let limit: Int = 128

    private var incomplete: Deque<(whole: Fragment.Whole, pieces: [[UInt8]])> = []

    var count: Int { incomplete.count }

    /// Returns the message if this was its last missing fragment.
    mutating func add(_ fragment: Fragment) -> [UInt8]? {
        var pieces: [[UInt8]] =
            incomplete.lastIndex { $0.whole == fragment.whole }.map { incomplete.remove(at: $0).pieces }
            ?? Array(repeating: [], count: Int(fragment.whole.count))
        pieces[Int(fragment.index)] = Array(fragment.bytes)
        guard pieces.reduce(0, { $0 + $1.count }) <= Fragment.maxWholeBytes else { return nil }
        if pieces.contains(where: \.isEmpty) {
            if incomplete.count == Self.limit { incomplete.removeFirst() }
            incomplete.append((fragment.whole, pieces))
            return nil
        }
        let message: [UInt8] = pieces.flatMap(\.self)
        return Fragment.checksum(message) == fragment.whole.checksum ? message : nil
    }
}
