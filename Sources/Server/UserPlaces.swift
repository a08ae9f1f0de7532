internal import ACSAPIValues
internal import ACSRuntime

/// Bounds the unanswered requests of each user, the subject of a JWT. Behind a proxy all users have one address, and each
/// request holds one of that address's connections and some of its memory.
final class UserPlaces: Sendable {
    /// One request. It counts until this object ends.
    final class Place: Sendable {
        let user: UserID
        private let bodyBytes: Int
        private let places: UserPlaces

        fileprivate init(_ user: UserID, _ bodyBytes: Int, _ places: UserPlaces) {
            (self.user, self.bodyBytes, self.places) = (user, bodyBytes, places)
        }

        deinit {
            places.counts.update { [user, bodyBytes] counts in
                counts.requests[user] -= 1
                if bodyBytes > 0 { counts.bodyBytes[user] -= bodyBytes }
            }
        }
    }

    private let maximum: (requests: Int, bodyBytes: Int)
    private let counts = LockedBox((requests: UserCounts(), bodyBytes: UserCounts()))

    /// A user gets half of the connections of one address, and a quarter of its memory.
    init(_ limits: HTTPLimits) { maximum = (max(2, limits.maximumConnections / 8), limits.maximumRequestBytes / 8) }

    /// `nil`: the user has too much under way.
    func take(for user: UserID, bodyBytes announced: Int) -> Place? {
        let bytes: Int = min(max(0, announced), maximum.bodyBytes)
        let hasRoom: Bool = counts.update { counts in
            guard counts.requests.take(1, for: user, limit: maximum.requests) else { return false }
            if counts.bodyBytes.take(bytes, for: user, limit: maximum.bodyBytes) { return true }
            counts.requests[user] -= 1
            return false
        }
        return hasRoom ? Place(user, bytes, self) : nil
    }
}
