internal import ACSZMQWire
internal import Glibc
import Transport
import TransportKit

/// The broadcasts of this node, which the XPUB sends to all subscribers. Confined to the owner thread.
final class Publisher {
    /// Minimum time between two beats: many peers may subscribe at once.
    static let beatInterval: Duration = .milliseconds(20)
    /// Maximum size of a frame. libzmq's high-water marks count messages, so the size of
    /// frames is what bounds the bytes.
    static let maxFrameBytes = 64 * 1024
    /// Maximum number of bytes in all topics of one connection. libzmq keeps topics in a tree, in which a byte takes up
    /// to half a KiB. Members subscribe to topics of one byte.
    static let maxTopicBytes = 64
    /// The least mean time between two batches, after a burst of `maxPromptBatches`.
    private static let batchInterval: Duration = .microseconds(250)
    private static let maxPromptBatches = SocketKind.maxWaitingBroadcasts / 4

    /// Broadcasts of one channel that are sent together.
    struct Batch {
        let channel: Channel
        fileprivate let audience: PeerTable.Audience
        fileprivate var packer: BroadcastPacker
        /// The same frames for listeners, while there are any.
        fileprivate var copies: BroadcastPacker?
    }

    private let shared: SharedParts
    private let publisher: BoundSocket
    private var heads = StreamHeads()
    /// When the next batch would be due with even spacing.
    private var nextBatch = ContinuousClock.now
    private var isBeatWanted = false
    private var nextBeat = ContinuousClock.now
    /// The remote address and the bytes of topics of each connection, by descriptor.
    private var topics: [CInt: (peer: PeerAddress, bytes: Int)] = [:]
    /// The connections that take channel 1: those of listeners.
    private var listeners: Set<CInt> = []

    init(_ shared: SharedParts, publisher: BoundSocket) {
        self.shared = shared
        self.publisher = publisher
    }

    /// Accepts subscriptions from now on. Throws `failed`.
    func watch() throws(TransportError) {
        try publisher.watch(
            onReady: { [unowned self] in receiveSubscriptions() },
            onEnd: { [unowned self] in
                topics[$0] = nil
                listeners.remove($0)
            })
    }

    /// Number of connections that have subscribed: those of peers, and of programs that follow the cluster.
    var subscriberCount: Int { topics.count }

    /// libzmq may linger to send what it holds.
    func close() { publisher.close() }

    // MARK: Messages

    /// Begins a batch. `forPeers`: the peers subscribe, so each message counts as sent to each of them.
    func begin(on channel: Channel, forPeers: Bool) -> Batch {
        let versions = shared.configuration.versions
        var audience = shared.peers.audience(of: channel, versions: versions)
        if !forPeers { audience.listenerCount = 0 }
        func packer(isForNodes: Bool) -> BroadcastPacker {
            BroadcastPacker(
                channel: channel, isForNodes: isForNodes, version: audience.version, stream: shared.local.streamID,
                maxFrameBytes: Self.maxFrameBytes)
        }
        return Batch(
            channel: channel, audience: audience, packer: packer(isForNodes: true),
            copies: channel == .replication && !listeners.isEmpty ? packer(isForNodes: false) : nil)
    }

    /// Adds a message. A full frame goes out.
    func add(_ message: [UInt8], _ options: BroadcastOptions, to batch: inout Batch) {
        let skipped = shared.peers.skipped(options.skipping, on: batch.channel)
        let listenerCount = max(0, batch.audience.listenerCount - skipped.listenerCount)
        shared.traffic.noteBroadcast(message, on: batch.channel, to: listenerCount)
        let excluded: [UInt64] = batch.audience.deafStreams + skipped.streams
        let copy: [UInt8] = options.forListeners ?? message
        if !batch.packer.fits(message, excluding: excluded) || batch.copies?.fits(copy, excluding: excluded) == false {
            flush(&batch)
        }
        _ = batch.packer.add(message, excluding: excluded, sequence: &heads[batch.channel])
        _ = batch.copies?.add(copy, excluding: excluded, sequence: &heads[batch.channel])
    }

    /// Sends the rest of a batch.
    func finish(_ batch: inout Batch) {
        guard !batch.packer.isEmpty else { return }
        flush(&batch)
        pace()
    }

    /// A frame and its copy have one number, since a beat has one head for both.
    private func flush(_ batch: inout Batch) {
        var sequence: UInt64 = heads[batch.channel]
        if let frame = batch.packer.flush(sequence: &heads[batch.channel]) { publish(frame) }
        if let frame = batch.copies?.flush(sequence: &sequence) { publish(frame) }
    }

    /// Lets the thread rest if batches follow each other too fast, so that the next one is larger. A thread that keeps up
    /// with a sender makes a frame of each message. These would reach the high-water mark within a millisecond in which
    /// libzmq's own thread has no processor.
    private func pace() {
        let now = ContinuousClock.now
        nextBatch = max(nextBatch, now) + Self.batchInterval
        let rest = nextBatch - now - Self.batchInterval * Self.maxPromptBatches
        if rest > .zero { usleep(UInt32(clamping: rest.wholeNanoseconds / 1_000)) }
    }

    private func publish(_ frame: [UInt8]) {
        // A subscriber whose queue is full loses the frame. The next number that it receives shows the loss.
        if publisher.socket.send(frame) != .sent { shared.events.dropped(.sendFailed) }
    }

    // MARK: Beats

    /// The XPUB reports each subscription as a frame: the byte 1, then the topic. A subscriber is a member, or a
    /// program that follows the changes of a cluster without a key.
    private func receiveSubscriptions() {
        let socket = publisher.socket
        guard socket.events.isReadable else { return }
        for _ in 0..<ZMQLoop.turnLimit {
            let message = socket.receive { frame in
                let topic = frame.bytes.dropFirst()
                // The byte 0 cancels a subscription.
                if frame.bytes.first ?? .max > 1 { shared.events.dropped(.malformed) }
                return (frame.bytes.first == 1 ? frame.peerHost : nil, frame.descriptor, topic.count, topic.first)
            }
            guard let (host, descriptor, topicBytes, channel) = message else { break }
            guard let host, publisher.admit(descriptor, from: host) else { continue }
            if topicBytes == 1, channel == BroadcastFrame.beatChannel { isBeatWanted = true }
            if channel == nil || channel == Channel.replication.rawValue { listeners.insert(descriptor) }
            count(topicBytes, of: descriptor)
        }
    }

    /// Ends a connection whose topics exceed `maxTopicBytes`, since libzmq does not bound them.
    private func count(_ topicBytes: Int, of descriptor: CInt) {
        guard let peer = publisher.peer(of: descriptor) else { return }
        let before = topics[descriptor].map { $0.peer == peer ? $0.bytes : 0 } ?? 0
        topics[descriptor] = (peer, before + topicBytes)
        if before + topicBytes > Self.maxTopicBytes { publisher.hangUp(descriptor) }
    }

    /// When `advance` has something to do.
    var nextDeadline: ContinuousClock.Instant? { isBeatWanted ? nextBeat : nil }

    /// Sends the heads of both streams to the subscribers. A subscriber that receives them is
    /// connected, and notices every later loss.
    func advance(to now: ContinuousClock.Instant) {
        guard isBeatWanted, nextBeat <= now else { return }
        isBeatWanted = false
        nextBeat = .now + Self.beatInterval
        let version = shared.peers.version(of: shared.configuration.versions)
        publish(BroadcastFrame.beat(version: version, stream: shared.local.streamID, heads: heads))
    }
}
