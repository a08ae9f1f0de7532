package import Transport
import TransportKit

/// Follows the broadcasts of one publisher and counts the frames that were lost. An XPUB drops what a slow subscriber
/// does not take, and reports it to neither side.
///
/// A channel is followed from the first frame or beat that gives its number; frames before that do not count as lost. A
/// new stream id shows a restart of the publisher, and everything begins anew.
package struct StreamFollower: Hashable, Sendable {
    /// Maximum number of lost frames that one step of one channel counts. No publisher causes a larger jump.
    static let maxLostPerStep = 1 << 20

    /// The followed stream; `nil` before the first frame or beat.
    package private(set) var stream: UInt64?
    /// The last known sequence numbers; `nil` before the first one.
    private var last = PerChannel<UInt64?>(repeating: nil)

    /// A follower without a stream: the first frame or beat decides.
    package init() {}

    /// A frame has arrived. Returns how many frames before it were lost. An older or repeated frame
    /// changes nothing and returns 0.
    package mutating func note(frame sequence: UInt64, channel: Channel, stream: UInt64) -> Int {
        follow(stream)
        return advance(channel, to: sequence, arrivedCount: 1)
    }

    /// A beat has arrived. Returns how many frames of both channels it shows to be lost.
    package mutating func noteBeat(stream: UInt64, heads: StreamHeads) -> Int {
        follow(stream)
        return Channel.allCases.reduce(0) { $0 + advance($1, to: heads[$1], arrivedCount: 0) }
    }

    private mutating func follow(_ stream: UInt64) {
        guard self.stream != stream else { return }
        self.stream = stream
        last = PerChannel(repeating: nil)
    }

    /// Moves on to `sequence`, if that is ahead. Returns how many frames on the way have not arrived. `arrivedCount` is
    /// 1 if frame `sequence` itself has arrived, otherwise 0.
    private mutating func advance(_ channel: Channel, to sequence: UInt64, arrivedCount: UInt64) -> Int {
        guard let known = last[channel] else {
            last[channel] = sequence
            return 0
        }
        guard sequence > known else { return 0 }
        last[channel] = sequence
        return min(Int(clamping: sequence - known - arrivedCount), Self.maxLostPerStep)
    }
}
