internal import ACSZMQWire
import Transport

/// A link that another node made. Confined to the owner thread.
final class AcceptedLink {
    let link: Link
    /// The ROUTER's routing id of the connection.
    let id: [UInt8]
    /// The descriptor of the connection. A later connection may get the same number.
    let descriptor: CInt
    let hello: Hello
    /// When the peer last reported that it receives this node's broadcasts.
    private(set) var subscribedAt: ContinuousClock.Instant?
    /// Since when the ROUTER has had no room for the peer's frames; `nil` while it has room.
    private(set) var fullSince: ContinuousClock.Instant?

    init(_ link: Link, id: [UInt8], descriptor: CInt, hello: Hello) {
        self.hello = hello
        self.link = link
        self.id = id
        self.descriptor = descriptor
    }

    var address: PeerAddress { link.address }

    /// Notes that the peer receives this node's broadcasts. Returns `false` for a repeated report: a lost subscription
    /// cannot be replaced within half of the shortest back-off.
    func noteSubscribed(at now: ContinuousClock.Instant) -> Bool {
        defer { subscribedAt = now }
        return subscribedAt.map { now - $0 >= BackOff.range.lowerBound / 2 } ?? true
    }

    /// Notes whether the ROUTER has room. Returns since when it has had none.
    @discardableResult
    func note(isFull: Bool) -> ContinuousClock.Instant? {
        fullSince = isFull ? fullSince ?? .now : nil
        return fullSince
    }
}
