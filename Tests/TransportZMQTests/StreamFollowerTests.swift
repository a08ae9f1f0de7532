import Testing
import Transport

@testable import ACSZMQWire
@testable import TransportZMQ

@Suite("Following a publisher")
struct StreamFollowerTests {
    @Test("Frames in order show no loss; a jump shows the loss of the skipped frames")
    func jumps() {
        var follower = StreamFollower()
        #expect(follower.stream == nil)
        #expect(follower.note(frame: 1, channel: .membership, stream: 9) == 0)
        #expect(follower.note(frame: 2, channel: .membership, stream: 9) == 0)
        #expect(follower.note(frame: 4, channel: .membership, stream: 9) == 1)
        #expect(follower.note(frame: 15, channel: .membership, stream: 9) == 10)
        #expect(follower.note(frame: 16, channel: .membership, stream: 9) == 0)
        #expect(follower.stream == 9)
    }

    @Test("The first frame of a stream may have any number")
    func firstSight() {
        var follower = StreamFollower()
        #expect(follower.note(frame: 1_000, channel: .replication, stream: 1) == 0)
        #expect(follower.note(frame: 1_001, channel: .replication, stream: 1) == 0)
        // The first frame of the other channel.
        #expect(follower.note(frame: 500, channel: .membership, stream: 1) == 0)
        #expect(follower.note(frame: 502, channel: .membership, stream: 1) == 1)
    }

    @Test("Older and repeated frames show no loss and change nothing")
    func olderFrames() {
        var follower = StreamFollower()
        #expect(follower.note(frame: 10, channel: .replication, stream: 1) == 0)
        let before = follower
        for sequence: UInt64 in [10, 9, 1, 0] {
            #expect(follower.note(frame: sequence, channel: .replication, stream: 1) == 0)
            #expect(follower == before)
        }
        #expect(follower.note(frame: 11, channel: .replication, stream: 1) == 0)
    }

    @Test("Each channel is counted separately")
    func channels() {
        var follower = StreamFollower()
        for sequence: UInt64 in 1...5 { _ = follower.note(frame: sequence, channel: .membership, stream: 1) }
        #expect(follower.note(frame: 1, channel: .replication, stream: 1) == 0)
        #expect(follower.note(frame: 3, channel: .replication, stream: 1) == 1)
        #expect(follower.note(frame: 6, channel: .membership, stream: 1) == 0)
    }

    @Test("A beat shows the loss of the last frames of both channels, once")
    func beats() {
        var follower = StreamFollower()
        #expect(follower.note(frame: 3, channel: .membership, stream: 1) == 0)
        #expect(follower.note(frame: 7, channel: .replication, stream: 1) == 0)
        #expect(follower.noteBeat(stream: 1, heads: StreamHeads(membership: 3, replication: 7)) == 0)
        #expect(follower.noteBeat(stream: 1, heads: StreamHeads(membership: 4, replication: 9)) == 3)
        #expect(follower.noteBeat(stream: 1, heads: StreamHeads(membership: 4, replication: 9)) == 0)
        #expect(follower.note(frame: 5, channel: .membership, stream: 1) == 0)
        #expect(follower.note(frame: 10, channel: .replication, stream: 1) == 0)
    }

    @Test("The first beat gives the position of each channel, also of one without frames")
    func firstBeat() {
        var follower = StreamFollower()
        #expect(follower.noteBeat(stream: 1, heads: StreamHeads(membership: 100, replication: 0)) == 0)
        #expect(follower.note(frame: 101, channel: .membership, stream: 1) == 0)
        #expect(follower.note(frame: 2, channel: .replication, stream: 1) == 1)
    }

    @Test("A beat with older numbers changes nothing")
    func olderBeat() {
        var follower = StreamFollower()
        #expect(follower.noteBeat(stream: 1, heads: StreamHeads(membership: 10, replication: 10)) == 0)
        let before = follower
        #expect(follower.noteBeat(stream: 1, heads: StreamHeads(membership: 9, replication: 0)) == 0)
        #expect(follower == before)
        #expect(follower.noteBeat(stream: 1, heads: StreamHeads(membership: 9, replication: 12)) == 2)
    }

    @Test("After a restart of the publisher, the first frame or beat begins anew")
    func newStream() {
        var follower = StreamFollower()
        #expect(follower.note(frame: 1_000, channel: .membership, stream: 1) == 0)
        #expect(follower.note(frame: 1_000, channel: .replication, stream: 1) == 0)
        #expect(follower.note(frame: 1, channel: .membership, stream: 2) == 0)
        #expect(follower.stream == 2)
        #expect(follower.note(frame: 5, channel: .replication, stream: 2) == 0)
        #expect(follower.note(frame: 3, channel: .membership, stream: 2) == 1)
        #expect(follower.noteBeat(stream: 3, heads: StreamHeads(membership: 50, replication: 60)) == 0)
        #expect(follower.note(frame: 52, channel: .membership, stream: 3) == 1)
    }

    @Test("Hostile numbers count as at most 1 << 20 lost frames, and do not overflow")
    func hostileNumbers() {
        let most = StreamFollower.maxLostPerStep
        #expect(most == 1 << 20)
        var follower = StreamFollower()
        #expect(follower.note(frame: 0, channel: .membership, stream: 1) == 0)
        #expect(follower.note(frame: UInt64(most), channel: .membership, stream: 1) == most - 1)
        #expect(follower.note(frame: UInt64(2 * most + 1), channel: .membership, stream: 1) == most)
        #expect(follower.note(frame: UInt64(3 * most + 3), channel: .membership, stream: 1) == most)
        #expect(follower.note(frame: .max, channel: .membership, stream: 1) == most)
        #expect(follower.note(frame: .max, channel: .membership, stream: 1) == 0)
        #expect(follower.note(frame: 1, channel: .membership, stream: 1) == 0)

        follower = StreamFollower()
        #expect(follower.noteBeat(stream: 1, heads: StreamHeads()) == 0)
        #expect(follower.noteBeat(stream: 1, heads: StreamHeads(membership: UInt64(most), replication: 0)) == most)
        let both = StreamHeads(membership: .max, replication: .max)
        #expect(follower.noteBeat(stream: 1, heads: both) == 2 * most)
        #expect(follower.noteBeat(stream: 1, heads: both) == 0)
    }
}
