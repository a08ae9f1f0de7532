internal import class Foundation.NSLock
internal import ACSOperations
internal import HummingbirdCore
internal import Logging
internal import NIOCore
internal import Synchronization

/// Decides which connections are served, so that no client takes all places.
///
/// - One client has at most a quarter of the places. When it has its quarter, its connection that has been idle longest
///   gives way to a new one.
/// - When no place is left, the connection of any client that has been idle longest gives way.
/// - When no connection is idle, the new one is a guest. A guest can ask for the state of the service. All its other
///   requests get 503.
/// - When there are too many guests, those of the client with most guests give way, the oldest first.
///
/// While the process is short of descriptors, no place is left: the last descriptors are not for clients. See
/// `isTight`.
///
/// `@unchecked Sendable`: all mutable state is accessed only under `lock`.
final class ConnectionPlaces: @unchecked Sendable {
    static let maximumGuests = 64
    /// The limit while descriptors are short.
    private static let maximumTightGuests = 8
    /// A search for idle connections goes through all connections, under the lock. Each connection in a search uses up
    /// this much time, far more than it really takes. The next search must wait for that time, so searches leave most
    /// of a processor free even in a flood of new connections.
    private static let nanosecondsOfLook: UInt64 = 10_000
    /// Searches may use up this much time in advance: a few new connections at once are no flood.
    private static let nanosecondsAhead: UInt64 = 20_000_000

    /// The connections of one client.
    private struct ClientPlaces {
        var count = 0
        /// The time until which searches for this client's idle connections have used up their time.
        var lookEnd: UInt64 = 0
    }

    private let maximum: Int
    private let share: Int
    /// Whether the process is short of descriptors.
    private let isTight: @Sendable () -> Bool
    private let lock = NSLock()
    private var seated: [ObjectIdentifier: ConnectionPlace] = [:]
    private var clients: [ClientNetwork?: ClientPlaces] = [:]
    /// The same for searches among the connections of all clients.
    private var lookEnd: UInt64 = 0
    /// The oldest first.
    private var guests: [ConnectionPlace] = []
    /// Lets requests skip the lock while there are no guests.
    private let hasGuests = Atomic(false)

    init(maximum: Int, isTight: @escaping @Sendable () -> Bool) {
        self.maximum = maximum
        self.isTight = isTight
        share = max(1, maximum / 4)
    }

    /// Gives a new connection a place, or makes it a guest.
    func admit(_ channel: any Channel) {
        let place = ConnectionPlace(channel)
        channel.closeFuture.whenComplete { _ in self.lock.withLock { self.remove(place) } }
        let isTight = isTight()
        let (idle, surplus) = lock.withLock { () -> ([ConnectionPlace], [ConnectionPlace]) in
            if !isTight, hasRoom(for: place) {
                seat(place)
                return ([], [])
            }
            let idle = idlePlaces(givingWayTo: place, isTight: isTight)
            idle.forEach(remove)
            if !idle.isEmpty {
                seat(place)
                return (idle, [])
            }
            guests.append(place)
            hasGuests.store(true, ordering: .relaxed)
            return ([], removeSurplusGuests(isTight: isTight))
        }
        for place in idle { place.closeIfIdle { self.lock.withLock { self.seat(place) } } }
        surplus.forEach { $0.close() }
    }

    /// The place of an admitted connection; `nil` once the connection has to end.
    func place(of channel: any Channel) -> ConnectionPlace? {
        lock.withLock { seated[ObjectIdentifier(channel)] ?? guests.first { $0.channel === channel } }
    }

    /// Whether the connection is a guest. A guest gets a place here as soon as there is one.
    func isGuest(_ channel: any Channel) -> Bool {
        guard hasGuests.load(ordering: .relaxed) else { return false }
        return lock.withLock {
            guard let guest = guests.first(where: { $0.channel === channel }) else { return false }
            guard !isTight(), hasRoom(for: guest) else { return true }
            remove(guest)
            seat(guest)
            return false
        }
    }

    // MARK: Under the lock

    private func hasRoom(for place: ConnectionPlace) -> Bool {
        seated.count < maximum && !hasShare(place.network)
    }

    private func hasShare(_ network: ClientNetwork?) -> Bool { clients[network]?.count ?? 0 >= share }

    private func seat(_ place: ConnectionPlace) {
        guard seated.updateValue(place, forKey: ObjectIdentifier(place.channel)) == nil else { return }
        clients[place.network, default: ClientPlaces()].count += 1
    }

    private func remove(_ place: ConnectionPlace) {
        if seated.removeValue(forKey: ObjectIdentifier(place.channel)) != nil {
            clients[place.network]?.count -= 1
            if clients[place.network]?.count == 0 { clients[place.network] = nil }
        } else if let index = guests.firstIndex(where: { $0 === place }) {
            guests.remove(at: index)
            hasGuests.store(!guests.isEmpty, ordering: .relaxed)
        }
    }

    /// The connections that have been idle longest: those of the same client if it has its share, otherwise those of
    /// all clients. With many places, several connections give way at a time. Empty if the last searches have used up
    /// the time.
    private func idlePlaces(givingWayTo place: ConnectionPlace, isTight: Bool) -> [ConnectionPlace] {
        let isOfClient = hasShare(place.network)
        let now = NIODeadline.now().uptimeNanoseconds
        let lastEnd = isOfClient ? clients[place.network]?.lookEnd ?? 0 : lookEnd
        guard lastEnd <= now + Self.nanosecondsAhead else { return [] }
        let end = max(lastEnd, now) + UInt64(seated.count) * Self.nanosecondsOfLook
        if isOfClient { clients[place.network]?.lookEnd = end } else { lookEnd = end }
        let idle = seated.values.compactMap { other -> (start: UInt64, place: ConnectionPlace)? in
            guard !isOfClient || other.network == place.network, let start = other.idleStart else { return nil }
            return (start, other)
        }
        // While descriptors are short, more connections leave than arrive.
        let count = max(isTight ? 2 : 1, (isOfClient ? share : maximum) / 32)
        return idle.sorted { $0.start < $1.start }.prefix(count).map(\.place)
    }

    /// Removes and returns the guests above the limit. The caller closes them.
    private func removeSurplusGuests(isTight: Bool) -> [ConnectionPlace] {
        var surplus: [ConnectionPlace] = []
        while guests.count > (isTight ? Self.maximumTightGuests : Self.maximumGuests), let guest = guestToLeave {
            remove(guest)
            surplus.append(guest)
        }
        return surplus
    }

    private var guestToLeave: ConnectionPlace? {
        let counts = Dictionary(guests.map { ($0.network, 1) }, uniquingKeysWith: +)
        let most = counts.values.max()
        return guests.first { counts[$0.network] == most }
    }
}

/// Gives each connection its place before anything is read from it.
struct PlacedChannel<Connection: ServerChildChannel>: ServerChildChannel {
    let places: ConnectionPlaces
    let connection: Connection

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<Connection.Value> {
        places.admit(channel)
        return connection.setup(channel: channel, logger: logger)
    }

    func handle(value: Connection.Value, logger: Logger) async { await connection.handle(value: value, logger: logger) }
}
