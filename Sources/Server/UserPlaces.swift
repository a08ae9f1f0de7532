internal import ACSAPIValues
internal import ACSRuntime

/// Bounds the unanswered requests of each user, the subject of a JWT. Behind a proxy all users have one address, and each
/// request holds one of that address's connections and some of its memory.
final class UserPlaces: Sendable {
    /// One request. It counts until this object ends.
    final class Place: Sendable {
        let user: String
        private let bodyBytes: Int
        private let places: UserPlaces

        fileprivate init(_ user: String, _ bodyBytes: Int, _ places: UserPlaces) {
            (self.user, self.bodyBytes, self.places) = (user, bodyBytes, places)
        }

        deinit { places.give(user, bodyBytes) }
    }

    private struct Load {
        var count: Int = 0
        var bodyBytes: Int = 0
    }

    private let maximum: Load
    private let loads: LockedBox<[String: Load]> = LockedBox([:])

    /// A user gets half of the connections of one address, and a quarter of its memory.
    init(_ limits: HTTPLimits) {
        maximum = Load(count: max(2, limits.maximumConnections / 8), bodyBytes: limits.maximumRequestBytes / 8)
    }

    /// `nil`: the user has too much under way. The last body may pass the limit, so a body of any size can be sent.
    func take(for user: String, bodyBytes announced: Int) -> Place? {
        let bytes: Int = min(max(0, announced), maximum.bodyBytes)
        let hasRoom: Bool = loads.update { loads in
            let load: Load = loads[user] ?? Load()
            guard load.count < maximum.count, bytes == 0 || load.bodyBytes < maximum.bodyBytes else { return false }
            loads[user] = Load(count: load.count + 1, bodyBytes: load.bodyBytes + bytes)
            return true
        }
        return hasRoom ? Place(user, bytes, self) : nil
    }

    private func give(_ user: String, _ bytes: Int) {
        loads.update { loads in
            guard let load = loads[user] else { return }
            loads[user] = load.count == 1 ? nil : Load(count: load.count - 1, bodyBytes: load.bodyBytes - bytes)
        }
    }
}
