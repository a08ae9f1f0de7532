internal import ACSZMQWire
import Transport

/// The links that peers made, by routing id.
struct AcceptedLinks {
    private var links: [[UInt8]: AcceptedLink] = [:]
    /// The newest link of each address whose node takes messages over it.
    private var shared: [PeerAddress: AcceptedLink] = [:]
    /// The link of the last frame. The next frame mostly comes over the same link.
    private var last: AcceptedLink?

    var isEmpty: Bool { links.isEmpty }
    var all: some Sequence<AcceptedLink> { links.values }

    /// The routing id in `bytes`, and its link if there is one.
    mutating func sender(_ bytes: UnsafeRawBufferPointer) -> (id: [UInt8], link: AcceptedLink?) {
        if let link = last, link.id.elementsEqual(bytes) { return (link.id, link) }
        let id = Array(bytes)
        last = links[id]
        return (id, last)
    }

    /// The link over which the node at `address` takes messages.
    func link(to address: PeerAddress) -> AcceptedLink? { shared[address] }

    mutating func insert(_ link: AcceptedLink) {
        links[link.id] = link
        shared[link.address] = link
    }

    /// Returns `false` when the link was not in the table.
    mutating func remove(_ link: AcceptedLink) -> Bool {
        guard links.removeValue(forKey: link.id) != nil else { return false }
        if last === link { last = nil }
        if shared[link.address] === link { shared[link.address] = nil }
        return true
    }
}
