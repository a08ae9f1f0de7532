internal import ACSAPIValues
internal import ACSOperations
internal import HTTPTypes

/// The resources that all connections of a server share. No client may take all of them.
struct CommonRoom: Sendable {
    typealias BodyLimit = @Sendable (HTTPRequest) -> Int?

    /// The memory of unfinished requests: bodies, headers, and the streams of HTTP/2.
    let requests: SharedRoom
    /// The memory of answers that clients have not taken yet.
    let unsent: SharedRoom
    let places: ConnectionPlaces
    let users: UserPlaces
    /// See `Operation.maximumBodyBytes`.
    let largerBodyLimit: BodyLimit

    /// - Parameter isTight: whether the process is short of descriptors.
    init(
        limits: HTTPLimits, unsent: SharedRoom, isTight: @escaping @Sendable () -> Bool,
        largerBodyLimit: @escaping BodyLimit
    ) {
        self.largerBodyLimit = largerBodyLimit
        requests = SharedRoom(maximum: limits.maximumRequestBytes)
        self.unsent = unsent
        users = UserPlaces(limits)
        places = ConnectionPlaces(maximum: limits.maximumConnections, isTight: isTight)
    }
}
