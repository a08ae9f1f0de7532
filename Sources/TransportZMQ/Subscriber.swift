internal import ACSZMQWire
internal import CACSLibZMQ
import Keys
import Transport
import TransportKit

/// The broadcasts of peers: one SUB for each peer, subscribed to both channels and to beats, and replaced whenever its connection ends.
/// Confined to the owner thread.
///
/// libzmq gives a connection up for good after some failures, a denied handshake among them, and reports that only
/// through the monitor. This class therefore makes every new connection itself.
final class Subscriber {
    private struct Entry {
        /// The peer's last welcome.
        var hello: Hello
        /// The keys of the link that brought the welcome.
        var keys: SocketKeys
        var subscription: Subscription?
        /// When to subscribe again after a failure.
        var retry: BackOff?
        /// Outlives a subscription, so that losses between two subscriptions to one stream are counted.
        var follower = StreamFollower()
        /// Whether there is a link to the peer. Without one the node does not subscribe again: a node of another
        /// cluster may have the address by now. The next welcome decides.
        var isLinked = true
        /// Number of consecutive subscriptions that received nothing.
        var failureCount = 0

        /// When to subscribe again, or when a silent subscription times out.
        var deadline: ContinuousClock.Instant? {
            if let subscription { return subscription.beatDeadline }
            return isLinked ? retry?.until : nil
        }
    }

    /// Number of consecutive failures after which the peer is reported. One or two are usual when a peer stops.
    private static let usualFailures = 3

    private let shared: SharedParts
    private var entries: [PeerAddress: Entry] = [:]
    private var deadline = CachedDeadline()
    /// Called with each peer whose broadcasts begin to arrive.
    private let onHeard: (PeerAddress) -> Void

    init(_ shared: SharedParts, onHeard: @escaping (PeerAddress) -> Void) {
        self.shared = shared
        self.onHeard = onHeard
    }

    // MARK: Subscribing

    /// Whether the peer's broadcasts arrive.
    func isHeard(_ address: PeerAddress) -> Bool { entries[address]?.subscription?.isHeard == true }

    /// Subscribes to the XPUB that the peer's welcome names. An earlier subscription ends if it was to another XPUB or
    /// to another start of the peer.
    func subscribe(to address: PeerAddress, _ hello: Hello, with keys: SocketKeys) {
        guard hello.publishPort != 0 else { return leave(address) }
        entries[address]?.isLinked = true
        // Without a key the welcome may be forged, and must not direct this node to other hosts.
        let host = keys.isSealed ? hello.publishHost : nil
        let publisher = PeerAddress(host: host ?? address.host, port: hello.publishPort)
        if let old = entries[address]?.subscription {
            if old.stream == hello.stream, old.publisher == publisher, old.connection.keys.entry == keys.entry {
                return
            }
            old.connection.close()
        }
        var entry = entries[address] ?? Entry(hello: hello, keys: keys)
        // A peer that has restarted may publish on another port, which needs a report of its own.
        if entry.hello.stream != hello.stream { entry.failureCount = 0 }
        (entry.hello, entry.keys) = (hello, keys)
        do throws(TransportError) {
            entry.subscription = try makeSubscription(to: publisher, of: address, hello, with: keys)
        } catch {
            entry.subscription = nil
            entry.retry = BackOff(after: entry.retry)
        }
        entries[address] = entry
        deadline.invalidate()
    }

    func noteLinkLost(_ address: PeerAddress) {
        entries[address]?.isLinked = false
        deadline.invalidate()
    }

    /// The address no longer belongs to a peer.
    func leave(_ address: PeerAddress) {
        entries.removeValue(forKey: address)?.subscription?.connection.close()
        deadline.invalidate()
    }

    /// Ends all subscriptions, since the peers send relays instead.
    func leaveAll() { for address in Array(entries.keys) { leave(address) } }

    /// Ends the subscriptions whose key was removed.
    func keepSubscriptions(of ring: Keyring) {
        for (address, entry) in entries where !entry.keys.isIn(ring) { leave(address) }
    }

    func close() {
        for entry in entries.values { entry.subscription?.connection.close() }
        entries = [:]
    }

    private func makeSubscription(
        to publisher: PeerAddress, of peer: PeerAddress, _ hello: Hello, with keys: SocketKeys
    ) throws(TransportError) -> Subscription {
        let subscription = Subscription(
            to: publisher, of: peer, stream: hello.stream,
            connection: try ClientSocket(.subscriber, with: keys, in: shared.reactor),
            until: .now + shared.configuration.answerTimeout)
        do throws(TransportError) {
            for topic in [Channel.membership.rawValue, BroadcastFrame.nodesChannel, BroadcastFrame.beatChannel] {
                try subscription.connection.socket.set(ZMQ_SUBSCRIBE, [topic])
            }
            try subscription.connection.connect(
                to: publisher, from: shared.local,
                onEvent: { [unowned self, unowned subscription] event in note(event, of: subscription) },
                onReady: { [unowned self, unowned subscription] in receive(subscription) })
        } catch {
            subscription.connection.close()
            throw error
        }
        return subscription
    }

    private func note(_ event: ConnectionEvent, of subscription: Subscription) {
        switch event {
        case .connected, .established, .accepted: break
        case .connectFailed, .handshakeFailed: lose(subscription)
        case .disconnected:
            // Frames that arrived before the end can still be read.
            receive(subscription)
            lose(subscription)
        }
    }

    /// Closes a connection that has ended or failed, and plans the next one.
    private func lose(_ subscription: Subscription) {
        guard subscription.connection.isOpen else { return }
        subscription.connection.close()
        guard let entry = entries[subscription.peer], entry.subscription === subscription else { return }
        entries[subscription.peer]?.subscription = nil
        entries[subscription.peer]?.retry = BackOff(after: subscription.isHeard ? nil : entry.retry)
        if !subscription.isHeard, entry.isLinked {
            entries[subscription.peer]?.failureCount += 1
            if entry.failureCount + 1 == Self.usualFailures {
                shared.events.queue.append([.unheard(subscription.peer, publisher: subscription.publisher)])
            }
        }
        deadline.invalidate()
    }

    // MARK: Time

    /// When `advance` has something to do.
    var nextDeadline: ContinuousClock.Instant? {
        deadline.value { entries.values.reduce(nil) { earlier($0, $1.deadline) } }
    }

    /// Ends subscriptions that are silent, and replaces those that have failed.
    func advance(to now: ContinuousClock.Instant) {
        guard deadline.isDue(at: now) else { return }
        deadline.invalidate()
        for (address, entry) in entries {
            guard let due = entry.deadline, due <= now else { continue }
            if let subscription = entry.subscription {
                lose(subscription)
            } else {
                subscribe(to: address, entry.hello, with: entry.keys)
            }
        }
    }

    // MARK: Receiving

    private func receive(_ subscription: Subscription) {
        let socket = subscription.connection.socket
        guard socket.events.isReadable else { return }
        let versions = shared.configuration.versions
        for _ in 0..<ZMQLoop.turnLimit {
            let result = socket.receive { frame -> Result<BroadcastFrame, WireError> in
                do throws(WireError) {
                    return .success(try BroadcastFrame.decode(frame.bytes, versions: versions))
                } catch {
                    return .failure(error)
                }
            }
            switch result {
            case .success(let frame): take(frame, from: subscription)
            case .failure(let error): shared.events.dropped(error)
            case nil: return
            }
        }
    }

    private func take(_ frame: BroadcastFrame, from subscription: Subscription) {
        let sender = subscription.peer
        // A frame of another start than the welcome named is ignored. The welcome of that start will follow.
        guard frame.stream == subscription.stream, entries[sender]?.subscription === subscription else { return }
        if !subscription.isHeard { noteHeard(subscription) }
        switch frame.content {
        case .beat(let heads):
            let lost = entries[sender]?.follower.noteBeat(stream: frame.stream, heads: heads) ?? 0
            shared.events.dropped(.lost, count: lost)
        case .messages(let channel, let sequence, let messages):
            let lost = entries[sender]?.follower.note(frame: sequence, channel: channel, stream: frame.stream) ?? 0
            shared.events.dropped(.lost, count: lost)
            for message in messages where !message.excluded.contains(shared.local.streamID) {
                shared.traffic.append(message.bytes, from: sender, .broadcast(reachedEveryone: true), on: channel)
            }
        }
    }

    /// The first frame has arrived. The peer is told, and answers with a heartbeat of replication at once.
    private func noteHeard(_ subscription: Subscription) {
        subscription.noteHeard()
        entries[subscription.peer]?.retry = nil
        entries[subscription.peer]?.failureCount = 0
        deadline.invalidate()
        onHeard(subscription.peer)
    }
}
