package import ACSRuntime

internal import class Foundation.NSLock

/// Counts the bytes that the server holds for all clients together, and always leaves room for a further client.
///
/// A client may hold as much as it leaves free. One client gets half of the room, two get a third each, and a further
/// one always finds some (Choudhury and Hahne, "Dynamic Queue Length Thresholds", 1998).
///
/// Behind a proxy all users are one client. So a user, the subject of a JWT, may hold half as much as its client may still
/// take. One user gets a third of the client's half.
///
/// `@unchecked Sendable`: the counts are accessed only under `lock`.
package final class SharedRoom: @unchecked Sendable {
    /// Smaller amounts are not counted one by one: counting would cost more than they matter.
    package static let minimumBytes = 1 << 10

    private let maximum: Int
    private let lock = NSLock()
    private var count = 0
    private var countByNetwork: [ClientNetwork?: Int] = [:]
    private var countByUser = UserCounts()

    /// - Parameter maximum: in bytes.
    package init(maximum: Int) { self.maximum = maximum }

    /// The bytes that all clients hold together.
    package var current: Int { lock.withLock { count } }
    /// Whether the room is used up. Then even answers that have begun must end if they can.
    package var isFull: Bool { current >= maximum }

    /// - Parameter network: `nil` for clients without an address, which share one part of the room.
    package func share(of network: ClientNetwork?) -> Share { Share(room: self, network: network) }

    /// The part of one client.
    package struct Share: Sendable {
        fileprivate let room: SharedRoom
        fileprivate let network: ClientNetwork?
        fileprivate var user: UserID?

        /// The part of one user of this client; for `nil`, that of the client. A user's bytes count for the client too.
        package func of(user: UserID?) -> Share { Share(room: room, network: network, user: user) }

        /// Whether the client gets no further long answer. A quarter of the room is kept for answers that have begun
        /// and still grow.
        package var isUsedUp: Bool { isUsedUpByOthers(than: 0) }

        /// The same without so many bytes that this share holds.
        package func isUsedUpByOthers(than bytes: Int) -> Bool {
            room.lock.withLock { room.weight(of: self, besides: bytes) >= room.maximum / 4 * 3 - (room.count - bytes) }
        }

        /// What the user holds, through all clients.
        var heldByUser: Int { room.lock.withLock { user.map { room.countByUser[$0] } ?? 0 } }

        /// Takes `bytes` and returns `true`, or returns `false` if there is no room or the user has reached the limit.
        package func take(_ bytes: Int, userLimit: Int = .max) -> Bool {
            guard bytes > 0 else { return true }
            return room.lock.withLock {
                if let user, room.countByUser[user] >= userLimit { return false }
                let own = room.weight(of: self) + bytes
                guard own <= room.maximum - room.count - bytes else { return false }
                room.add(bytes, to: self)
                return true
            }
        }

        /// Counts `bytes` even if there is no room. A negative number gives bytes back.
        package func add(_ bytes: Int) {
            guard bytes != 0 else { return }
            room.lock.withLock { room.add(bytes, to: self) }
        }

        /// Gives `bytes` back.
        package func give(_ bytes: Int) { add(-bytes) }
    }

    /// The bytes that a share must leave free. Under the lock.
    private func weight(of share: Share, besides bytes: Int = 0) -> Int {
        let ofUser: Int = share.user.map { countByUser[$0] - bytes } ?? 0
        return countByNetwork[share.network, default: 0] - bytes + 4 * ofUser
    }

    /// Under the lock.
    private func add(_ bytes: Int, to share: Share) {
        count += bytes
        let own = countByNetwork[share.network, default: 0] + bytes
        countByNetwork[share.network] = own == 0 ? nil : own
        if let user = share.user { countByUser[user] += bytes }
    }
}
