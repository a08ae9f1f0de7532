internal import HTTPTypes

/// A place among the readers of events, and the only count of a user's streams. The answer owns the seat, so an answer that
/// is never sent frees it too.
package final class EventSeat: Sendable {
    private let share: SharedRoom.Share

    /// Throws 503 if the client or its user has its share of `seats`, or if the user has `userLimit` streams.
    package init(in seats: SharedRoom, for arguments: Arguments, userLimit: Int = .max) throws(Problem) {
        let network: ClientNetwork? = arguments.client.address().flatMap { ClientNetwork($0) }
        let share: SharedRoom.Share = seats.share(of: network).of(user: arguments.caller.user)
        guard share.take(1, userLimit: userLimit) else {
            guard share.heldByUser >= userLimit else { throw Problem.crowded }
            throw Problem(
                status: .serviceUnavailable, detail: "one user may have \(userLimit) streams on a node",
                headers: [.retryAfter: "1"])
        }
        self.share = share
    }

    deinit { share.give(1) }
}
