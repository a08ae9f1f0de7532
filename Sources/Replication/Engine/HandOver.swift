internal import Transport

/// The hand-over: before this node leaves, it makes sure that another node has all its
/// data, by equal roots or by a reconciliation.
package struct HandOver: Hashable, Sendable {
    /// Together with the end of open requests and the farewell, this is shorter than the time
    /// that a stopping node is given.
    static let limit: Duration = .milliseconds(1_500)

    /// The result of the hand-over.
    package enum End: Hashable, Sendable {
        /// Another node has every write that was acknowledged here, or committed by another program.
        case safe
        /// The roster has no other replica.
        case alone
        /// No peer has confirmed in time that it has everything.
        case unsure
    }

    /// While edits wait, a reconciliation proves nothing. It still saves the clients' writes, so one begins after each such pause.
    static let editPause: Duration = .milliseconds(200)

    let began: EngineInstant
    var end: End?

    init(at now: EngineInstant) { began = now }

    var deadline: EngineInstant { began + Self.limit }
}
