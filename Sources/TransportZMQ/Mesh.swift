internal import ACSZMQWire
import Keys
import Transport
import TransportKit

/// The connections of this node. Confined to the owner thread.
///
/// In a small cluster a node has a link and a subscription to every peer. In a large one a pair of nodes shares one link,
/// whichever of the two has made it, and broadcasts go over the links of an `Overlay`.
final class Mesh {
    /// The largest cluster that is tested. Each node has a connection to every other one.
    static let maxNodes = 100
    /// How long a cluster still counts as large after the last sign of that. The restart of a node takes less.
    private static let largeTime: Duration = .seconds(5)
    /// How long after its start a node takes hearsay of many members for such a sign.
    private static let joiningTime: Duration = .seconds(30)

    private let shared: SharedParts
    private let joiningEnd = ContinuousClock.now + Mesh.joiningTime
    private var isInCrowd = false
    private let router: (socket: BoundSocket, exchanges: AcceptedExchanges)
    let publisher: Publisher
    // These parts notify each other through this class.
    private(set) lazy var acceptor = Acceptor(shared, router: router.socket, exchanges: router.exchanges) {
        [unowned self] address in
        // The peer may still send over this node's link, until it has the welcome of its own.
        if shared.peers.isLarge { dialler.noteUse(of: address) }
        noteLinksChanged()
    }
    private(set) lazy var dialler: Dialler = Dialler(shared) { [unowned self] address in
        sharedLink(to: address) != nil
    } onWelcome: { [unowned self] address, hello in
        noteWelcome(hello, of: address)
    } onLoss: { [unowned self] address in
        subscriber.noteLinkLost(address)
        overlays = PerChannel(repeating: nil)
    }
    private(set) lazy var subscriber: Subscriber = Subscriber(shared) { [unowned self] address in
        dialler.tellSubscribed(address)
    }
    /// Until when the cluster counts as large although few peers are known.
    private var largeUntil: ContinuousClock.Instant?
    /// Made when a broadcast needs one.
    private var overlays = PerChannel<Overlay?>(repeating: nil)

    init(_ shared: SharedParts, router: BoundSocket, publisher: BoundSocket, exchanges: AcceptedExchanges) {
        self.shared = shared
        self.router = (router, exchanges)
        self.publisher = Publisher(shared, publisher: publisher)
    }

    // MARK: Peers

    /// Connects new peers, and disconnects the peers that have left the list. A standby peer is like any other address: it has
    /// no subscription, and a link only while messages use it.
    func setPeers(_ all: [Peer]) {
        let list: [Peer] = all.filter { !$0.isStandby }
        let standby: Set<PeerAddress> = Set(all.lazy.filter(\.isStandby).map(\.address))
        let wasTooLarge = shared.peers.count >= Self.maxNodes
        let wasMany = shared.peers.count > ClusterSize.maxDirectPeers
        let (gone, newcomers) = shared.peers.replace(with: list)
        if !wasTooLarge, shared.peers.count >= Self.maxNodes {
            shared.events.queue.append([.tooManyNodes(limit: Self.maxNodes)])
        }
        for address in gone {
            subscriber.leave(address)
            if !standby.contains(address) { dialler.release(address) }
        }
        for address in newcomers {
            if let hello = dialler.hello(of: address) { _ = shared.peers.note(hello, of: address) }
        }
        if wasMany || (!newcomers.isEmpty && isInCrowd && .now < joiningEnd) { largeUntil = .now + Self.largeTime }
        review(subscribingTo: newcomers)
        acceptor.reportConnected(newcomers)
    }

    /// The node has heard of many members. A joiner hears of all before they become its peers one by one. It must not
    /// subscribe to the first of them: these subscriptions would end a moment later, and all nodes may be starting.
    func noteCrowd() {
        guard .now < joiningEnd else { return }
        (isInCrowd, largeUntil) = (true, .now + Self.largeTime)
        review(subscribingTo: [])
    }

    private func noteWelcome(_ hello: Hello, of address: PeerAddress) {
        if shared.peers.note(hello, of: address) { review(subscribingTo: [address]) }
        // The earlier link may have been lost before it could tell the peer.
        if subscriber.isHeard(address) { dialler.tellSubscribed(address) }
    }

    /// Decides whether the cluster is large, and makes or ends subscriptions. A peer of an older build sends no relays, so
    /// a subscription to it always stays.
    private func review(subscribingTo addresses: [PeerAddress]) {
        let (wasLarge, isLarge) = (
            shared.peers.isLarge, shared.peers.count > ClusterSize.maxDirectPeers || largeUntil != nil
        )
        shared.peers.isLarge = isLarge
        noteLinksChanged()
        if isLarge, !wasLarge { subscriber.leaveAll() }
        for address in wasLarge && !isLarge ? Array(shared.peers.addresses) : addresses {
            guard let hello = dialler.hello(of: address), let keys = dialler.keys(of: address) else { continue }
            if isLarge {
                subscriber.leave(address)
            } else {
                subscriber.subscribe(to: address, hello, with: keys)
            }
        }
    }

    private func noteLinksChanged() {
        overlays = PerChannel(repeating: nil)
        dialler.notePeersChanged()
    }

    // MARK: Time

    /// When `advance` has something to do.
    var nextDeadline: ContinuousClock.Instant? {
        [dialler.nextDeadline, subscriber.nextDeadline, acceptor.nextDeadline, publisher.nextDeadline, largeUntil]
            .reduce(nil, earlier)
    }

    /// Does what is due.
    func advance(to now: ContinuousClock.Instant) {
        if let end = largeUntil, end <= now {
            largeUntil = nil
            review(subscribingTo: [])
        }
        dialler.advance(to: now)
        subscriber.advance(to: now)
        acceptor.advance(to: now)
        publisher.advance(to: now)
    }

    /// Ends all connections. libzmq may linger to send what it holds.
    func close() {
        acceptor.close()
        dialler.close()
        subscriber.close()
        publisher.close()
    }

    /// The link that the node at `address` has made, if messages to that node go over it. Of two links between a pair,
    /// both nodes use the one that the node with the lower stream id has made.
    func sharedLink(to address: PeerAddress) -> AcceptedLink? {
        guard shared.peers.isLarge, let link = acceptor.link(to: address) else { return nil }
        guard let welcome = dialler.hello(of: address) else { return link }
        return welcome.stream == link.hello.stream && welcome.stream < shared.local.streamID ? link : nil
    }

    /// The peers that take the channel, and that a link leads to.
    func overlay(of channel: Channel) -> Overlay {
        if let overlay = overlays[channel] { return overlay }
        let linked = shared.peers.addresses.compactMap { address -> (address: PeerAddress, stream: UInt64)? in
            guard shared.peers.takes(channel, address) == true,
                let hello = dialler.hello(of: address) ?? acceptor.link(to: address)?.hello
            else { return nil }
            return (address, hello.stream)
        }
        let overlay = Overlay(own: shared.local.streamID, peers: linked)
        overlays[channel] = overlay
        return overlay
    }
}
