internal import ACSCluster
internal import Transport

/// The driver's transport, which may come late, and the exchanges that are open on it.
struct DriverNetwork {
    /// `nil` until `connect`. The core meanwhile sees a network in which nobody answers.
    private(set) var transport: (any Transport)?
    private let connections = BatchQueue<any Transport>(maxCount: 1)
    private var links: [ExchangeID: ExchangeLink] = [:]
    private var acceptedCount: UInt64 = 0

    mutating func connect(over transport: any Transport) {
        self.transport = transport
        connections.append([transport])
    }

    /// Waits for `connect`. For one caller. `nil`: the task is cancelled.
    func connectedTransport() async -> (any Transport)? { await connections.next()?.first }

    /// The core may abandon the exchange from now on, also before it is attached.
    mutating func beginDial(_ id: ExchangeID) { links[id] = ExchangeLink() }

    /// Call this when a dial has succeeded.
    mutating func attach(_ exchange: any Exchange, to id: ExchangeID) { links[id]?.attach(exchange) }

    /// Gives an id to an exchange that a peer has opened.
    mutating func accept(_ exchange: any Exchange, on channel: Channel) -> ExchangeID {
        acceptedCount += 1
        let id = ExchangeID.accepted(acceptedCount, on: channel)
        links[id, default: ExchangeLink()].attach(exchange)
        return id
    }

    /// The core's steps for the task of this exchange. `nil`: the exchange is over.
    func steps(of id: ExchangeID) -> BatchQueue<ExchangeStep>? { links[id]?.steps }

    mutating func abandon(_ id: ExchangeID) { links[id]?.abandon() }

    mutating func remove(_ id: ExchangeID) { links[id] = nil }
}
