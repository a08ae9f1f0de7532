package import Transport

/// A frame from an XPUB to its subscribers: one ZMTP frame. Integers are big-endian.
///
///     channel    u8    0 membership, 1 replication, 2 beat, 3 replication for nodes; subscriptions are by this byte
///     version    u8    2
///     stream     u64   id of this start of the publisher: random, not 0
///     channels 0, 1 and 3:
///     sequence   u64   number of this frame within stream and channel, from 1
///     messages, one or more, to the end of the frame:
///                      length u32, excluded count u8, that many stream ids u64, `length` bytes
///     channel 2:
///     heads      u64, u64    the last sequence numbers sent of membership and of replication, 0 for none
///
/// A node ignores a message whose excluded ids contain its own: it has the message
/// already, or does not take the channel.
package struct BroadcastFrame: Hashable, Sendable {
    /// One message of a frame.
    package struct Message: Hashable, Sendable {
        /// The message as it was handed to `broadcast`.
        package var bytes: [UInt8]
        /// Stream ids of the nodes that ignore the message.
        package var excluded: [UInt64] = []
    }

    /// The part of the frame that depends on the channel byte.
    package enum Content: Hashable, Sendable {
        /// One message or more. Sequence numbers start at 1.
        case messages(Channel, sequence: UInt64, [Message])
        case beat(StreamHeads)
    }

    /// The first byte of a beat.
    package static let beatChannel: UInt8 = 2
    /// The first byte of the replication frames that nodes take. Channel 1 has frames with the same numbers, for listeners:
    /// see `BroadcastOptions.forListeners`.
    package static let nodesChannel: UInt8 = 3
    /// Bytes before the first message of a frame.
    package static let headerBytes = 18
    /// Maximum number of excluded streams of one message: their count is one byte.
    package static let maxExcluded = 255
    /// Maximum number of bytes that one message takes besides its own.
    static let maxMessageOverheadBytes = 4 + 1 + maxExcluded * 8

    /// The id of this start of the publisher; not 0.
    package var stream: UInt64
    /// Messages, or a beat.
    package var content: Content

    /// Encodes a beat. `BroadcastPacker` encodes messages.
    package static func beat(version: UInt8, stream: UInt64, heads: StreamHeads) -> [UInt8] {
        var frame: [UInt8] = [beatChannel, version]
        frame.append(bigEndian: stream)
        frame.append(bigEndian: heads.membership)
        frame.append(bigEndian: heads.replication)
        return frame
    }

    /// Decodes one frame. `frame` must be valid during the call only; each message is copied once.
    package static func decode(
        _ frame: UnsafeRawBufferPointer, versions: ClosedRange<UInt8> = Hello.versions
    ) throws(WireError) -> Self {
        var reader = WireReader(frame)
        let type: UInt8 = try reader.integer()
        let version: UInt8 = try reader.integer()
        let channel: Channel? = type == nodesChannel ? .replication : Channel(rawValue: type)
        guard channel != nil || type == beatChannel else { throw .unsupported(.type(type)) }
        guard versions.contains(version) else { throw .unsupported(.version(version)) }
        let stream: UInt64 = try reader.integer()
        guard stream != 0 else { throw .malformed }
        guard let channel else {
            let heads = StreamHeads(membership: try reader.integer(), replication: try reader.integer())
            guard reader.isAtEnd else { throw .malformed }
            return Self(stream: stream, content: .beat(heads))
        }
        let sequence: UInt64 = try reader.integer()
        guard sequence > 0 else { throw .malformed }
        var messages: [Message] = []
        repeat { messages.append(try readMessage(from: &reader)) } while !reader.isAtEnd
        return Self(stream: stream, content: .messages(channel, sequence: sequence, messages))
    }

    /// Decodes one frame of any version that this build speaks.
    package static func decode(_ frame: [UInt8]) throws(WireError) -> Self {
        try frame.span.bytes.withUnsafeBytes { (bytes) throws(WireError) in try decode(bytes) }
    }

    private static func readMessage(from reader: inout WireReader) throws(WireError) -> Message {
        guard let length = Int(exactly: try reader.integer(UInt32.self)) else { throw .malformed }
        let excludedCount = Int(try reader.integer(UInt8.self))
        // Checks both lengths before any memory is reserved.
        guard reader.remaining - excludedCount * 8 >= length else { throw .malformed }
        var excluded: [UInt64] = []
        if excludedCount > 0 {
            excluded.reserveCapacity(excludedCount)
            for _ in 0..<excludedCount { excluded.append(try reader.integer()) }
        }
        return Message(bytes: try reader.run(length), excluded: excluded)
    }
}

/// The last sequence numbers that a publisher has sent on each channel; 0 where it has sent nothing.
package struct StreamHeads: Hashable, Sendable {
    /// The last sequence number on the membership channel.
    package var membership: UInt64 = 0
    /// The last sequence number on the replication channel.
    package var replication: UInt64 = 0

    /// The heads of a publisher that has sent nothing.
    package init() {}

    init(membership: UInt64, replication: UInt64) {
        self.membership = membership
        self.replication = replication
    }

    /// The last sequence number on `channel`.
    package subscript(channel: Channel) -> UInt64 {
        get {
            switch channel {
            case .membership: membership
            case .replication: replication
            }
        }
        set {
            switch channel {
            case .membership: membership = newValue
            case .replication: replication = newValue
            }
        }
    }
}

/// Packs the messages of one channel into frames of a bounded size, in order.
///
/// The caller keeps the sequence number. Each finished frame takes the next one.
package struct BroadcastPacker: Sendable {
    /// Maximum size of a frame, in bytes.
    package let maxFrameBytes: Int

    private let header: [UInt8]
    /// Empty, or the header without its sequence number, followed by the messages so far.
    private var frame: [UInt8] = []

    /// `maxFrameBytes` must exceed the header and the maximum overhead of one message. `stream` must not be 0.
    /// `isForNodes`: replication goes on `BroadcastFrame.nodesChannel`.
    package init(channel: Channel, isForNodes: Bool = false, version: UInt8, stream: UInt64, maxFrameBytes: Int) {
        precondition(stream != 0, "the stream id of a broadcast is 0")
        precondition(Self.maxMessageBytes(in: maxFrameBytes) > 0, "frames of \(maxFrameBytes) bytes hold no message")
        self.maxFrameBytes = maxFrameBytes
        let topic: UInt8 = isForNodes && channel == .replication ? BroadcastFrame.nodesChannel : channel.rawValue
        var header: [UInt8] = [topic, version]
        header.append(bigEndian: stream)
        header.append(bigEndian: 0 as UInt64)
        self.header = header
    }

    /// Largest message that fits into a frame of `maxFrameBytes`, whatever the number of its excluded streams.
    package static func maxMessageBytes(in maxFrameBytes: Int) -> Int {
        maxFrameBytes - BroadcastFrame.headerBytes - BroadcastFrame.maxMessageOverheadBytes
    }

    /// Whether no message waits for its frame.
    package var isEmpty: Bool { frame.isEmpty }

    /// Whether `add` would put this message into the unfinished frame.
    package func fits(_ message: [UInt8], excluding excluded: [UInt64]) -> Bool {
        frame.count + Self.bytes(of: message, excludedCount: excluded.count) <= maxFrameBytes
    }

    private static func bytes(of message: [UInt8], excludedCount: Int) -> Int {
        4 + 1 + min(excludedCount, BroadcastFrame.maxExcluded) * 8 + message.count
    }

    /// Adds a message to the unfinished frame. If the message does not fit, that frame is returned with the number
    /// after `sequence`, and the message begins a new one.
    ///
    /// Only the first 255 excluded streams are kept; the other nodes take the message although they need not. The
    /// message must fit into a frame by itself, see `maxMessageBytes(in:)`.
    package mutating func add(
        _ message: [UInt8], excluding excluded: [UInt64] = [], sequence: inout UInt64
    ) -> [UInt8]? {
        let excluded = excluded.prefix(BroadcastFrame.maxExcluded)
        let bytes: Int = Self.bytes(of: message, excludedCount: excluded.count)
        precondition(
            bytes <= maxFrameBytes - BroadcastFrame.headerBytes,
            "a message of \(message.count) bytes for frames of \(maxFrameBytes)")
        var full: [UInt8]?
        if frame.count + bytes > maxFrameBytes { full = flush(sequence: &sequence) }
        if frame.isEmpty { frame = header }
        frame.append(bigEndian: UInt32(message.count))
        frame.append(UInt8(excluded.count))
        for stream in excluded { frame.append(bigEndian: stream) }
        frame += message
        return full
    }

    /// Finishes the frame of the waiting messages with the number after `sequence`; `nil` when none waits.
    package mutating func flush(sequence: inout UInt64) -> [UInt8]? {
        guard !frame.isEmpty else { return nil }
        sequence += 1
        var full: [UInt8] = []
        swap(&full, &frame)
        let numberStart = BroadcastFrame.headerBytes - 8
        for index in 0..<8 {
            full[numberStart + index] = UInt8(truncatingIfNeeded: sequence >> UInt64(8 * (7 - index)))
        }
        return full
    }
}
