package import NIOCore

/// The sender of a request, as its connection knows it. It is a class, so that requests do not copy it.
package final class Client: Sendable {
    /// Whether the client is still connected. A long answer checks this before each of its parts.
    package let isThere: @Sendable () -> Bool
    /// `nil` once the connection has ended.
    package let address: @Sendable () -> SocketAddress?
    /// Whether the connection has no place in `ConnectionPlaces`. Only operations that report the state of the service
    /// answer it.
    let isGuest: @Sendable () -> Bool
    /// Whether the client has taken enough of its earlier answers to get another long one.
    let hasRoom: @Sendable () -> Bool
    /// Tells a client that has sent `Expect: 100-continue` to send the body of the present request.
    let askForBody: @Sendable () -> Void
    /// Ends the connection, or the stream of HTTP/2, in the middle of an answer.
    let cut: @Sendable () -> Void

    /// See the properties. The defaults are those of a client without a connection.
    package init(
        isThere: @escaping @Sendable () -> Bool = { true }, address: @escaping @Sendable () -> SocketAddress? = { nil },
        isGuest: @escaping @Sendable () -> Bool = { false }, hasRoom: @escaping @Sendable () -> Bool = { true },
        askForBody: @escaping @Sendable () -> Void = {}, cut: @escaping @Sendable () -> Void = {}
    ) {
        (self.isThere, self.address, self.isGuest) = (isThere, address, isGuest)
        (self.hasRoom, self.askForBody, self.cut) = (hasRoom, askForBody, cut)
    }
}
