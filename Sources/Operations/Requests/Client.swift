package import ACSRuntime
package import HTTPTypes
package import NIOCore

/// The sender of a request, as its connection knows it. It is a class, so that requests do not copy it.
package final class Client: Sendable {
    /// Whether the client is still connected. A long answer checks this before each of its parts.
    package let isThere: @Sendable () -> Bool
    /// `nil` once the connection has ended.
    package let address: @Sendable () -> SocketAddress?
    /// See `SocketAddress.isOnThisMachine`. The client may be a proxy.
    let isOnThisMachine: Bool
    /// Whether the connection has TLS.
    let isEncrypted: Bool
    /// Whether the connection has no place in `ConnectionPlaces`. Only operations that report the state of the service
    /// answer it.
    let isGuest: @Sendable () -> Bool
    /// Its part of the room for answers that clients have not taken.
    private let unsent: SharedRoom.Share?
    /// Counts the present request for the subject of its JWT, until the answer ends. `false`: that user has too many.
    let admitUser: @Sendable (UserID, HTTPRequest) -> Bool
    /// Tells a client that has sent `Expect: 100-continue` to send the body of the present request.
    let askForBody: @Sendable () -> Void
    /// Ends the connection, or the stream of HTTP/2, in the middle of an answer.
    let cut: @Sendable () -> Void

    /// See the properties. The defaults are those of a client without a connection.
    package init(
        isThere: @escaping @Sendable () -> Bool = { true }, address: @escaping @Sendable () -> SocketAddress? = { nil },
        isOnThisMachine: Bool = true, isEncrypted: Bool = false,
        isGuest: @escaping @Sendable () -> Bool = { false }, unsent: SharedRoom.Share? = nil,
        admitUser: @escaping @Sendable (UserID, HTTPRequest) -> Bool = { _, _ in true },
        askForBody: @escaping @Sendable () -> Void = {}, cut: @escaping @Sendable () -> Void = {}
    ) {
        (self.isThere, self.address, self.isGuest) = (isThere, address, isGuest)
        self.isOnThisMachine = isOnThisMachine
        self.isEncrypted = isEncrypted
        (self.unsent, self.admitUser, self.askForBody, self.cut) = (unsent, admitUser, askForBody, cut)
    }

    /// Whether the client and its user have taken enough of their earlier answers to get another long one.
    func hasRoom(for user: UserID? = nil) -> Bool { unsent?.of(user: user).isUsedUp != true }

    /// Whether the problem says that the client or its user has used up a share. A list without room is `unavailable`.
    func isCrowdedOut(by problem: Problem, user: UserID?) -> Bool {
        problem.status == .serviceUnavailable && (problem.detail == Problem.crowded.detail || !hasRoom(for: user))
    }
}
