package import NIOCore

/// The sender of a request, as its connection knows it.
package struct Client: Sendable {
    /// Whether the client is still connected. A long answer checks this before each of its parts.
    package var isThere: @Sendable () -> Bool = { true }
    /// `nil` once the connection has ended.
    package var address: @Sendable () -> SocketAddress? = { nil }
    /// Whether the connection has no place in `ConnectionPlaces`. Only operations that report the state of the service
    /// answer it.
    var isGuest = false
    /// Whether the client has taken enough of its earlier answers to get another long one.
    var hasRoom: @Sendable () -> Bool = { true }
    /// Ends the connection, or the stream of HTTP/2, in the middle of an answer.
    var cut: @Sendable () -> Void = {}
}
