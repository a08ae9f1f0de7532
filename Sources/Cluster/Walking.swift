package import Replication
package import Transport

/// One side of a walk over an exchange: the walk itself, and its number of round trips.
package struct Walking: Sendable {
    private var walk: any Walk
    private var roundTrips = 0
    private var hasSpoken = false
    /// The cluster whose key belongs to the sums that this side has sent.
    private var cluster: ClusterIdentity?

    /// The result of one turn of the walk.
    package enum Turn {
        /// The walk goes on with this step.
        case step(ExchangeStep)
        /// The walk is over once these messages are sent.
        case finished([[UInt8]], WalkOutcome)
    }

    /// The side that opens the walk, with its first turn.
    package static func initiator(
        node: NodeID, wallMilliseconds: UInt64 = 0, errand: WalkErrand? = WalkErrand(), limit: WalkLimit = WalkLimit()
    ) -> (Self, Turn) {
        var walking = Self(
            walk: WalkInitiator(node: node, wallMilliseconds: wallMilliseconds, errand: errand, limit: limit))
        let turn = walking.walk.begin()
        return (walking, walking.follow(turn))
    }

    /// The side that answers the opener's first message, with its first turn.
    package static func responder(
        node: NodeID, isSynced: Bool, wallMilliseconds: UInt64 = 0, heads: [ReplicationMessage.StreamHead] = [],
        limit: WalkLimit = WalkLimit(), first: WalkMessage
    ) throws(WalkError) -> (Self, Turn) {
        var walking = Self(
            walk: WalkResponder(
                node: node, isSynced: isSynced, wallMilliseconds: wallMilliseconds, heads: heads, limit: limit))
        _ = walking.walk.begin()
        let turn = try walking.received(first)
        return (walking, turn)
    }

    private init(walk: any Walk) { self.walk = walk }

    /// Takes the peer's next message. Throws if the walk cannot go on after it.
    package mutating func received(_ message: WalkMessage) throws(WalkError) -> Turn {
        let turn: WalkTurn
        do throws(WalkFailure) {
            turn = try walk.received(message)
        } catch {
            throw Self.error(error)
        }
        return follow(turn)
    }

    /// Takes the store's answer to the question of the last step. `cluster` is the store's identity now. If its key has
    /// changed, the walk ends: with another key each row is in another bucket, so that the two sides cannot compare.
    package mutating func answered(_ answer: WalkAnswer, of cluster: ClusterIdentity) throws(WalkError) -> Turn {
        switch answer {
        case .topSums(let top): self.cluster = top.cluster
        case .adopted: self.cluster = nil
        default: if self.cluster?.isSameCluster(as: cluster) == false { throw .refused(.busy) }
        }
        let turn: WalkTurn
        do throws(WalkFailure) {
            turn = try walk.answered(answer)
        } catch {
            throw Self.error(error)
        }
        return follow(turn)
    }

    /// Call when the store could not answer. Returns `nil` if the walk cannot go on.
    package mutating func storeFailed() -> Turn? { walk.storeFailed().map { follow($0) } }

    private mutating func follow(_ turn: WalkTurn) -> Turn {
        if !turn.messages.isEmpty { hasSpoken = true }
        switch turn.next {
        case .ask(let question): return .step(ExchangeStep(sending: turn.messages, then: .ask(question)))
        case .receive:
            if hasSpoken { (roundTrips, hasSpoken) = (roundTrips + 1, false) }
            return .step(ExchangeStep(sending: turn.messages, then: .receive))
        case .finished(var outcome):
            outcome.roundTrips = roundTrips
            return .finished(turn.messages, outcome)
        }
    }

    private static func error(_ failure: WalkFailure) -> WalkError {
        switch failure {
        case .unexpectedMessage: .malformed
        case .refused(let refusal): .refused(refusal)
        }
    }
}
