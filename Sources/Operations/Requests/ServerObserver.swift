package import HTTPTypes
package import NIOCore

/// Learns of requests and connections, for logs and metrics. The server calls the observer on any thread, and for every
/// request, so no method may block.
package protocol ServerObserver: Sendable {
    /// A request is being read. `requestEnded` follows.
    func requestBegan()
    /// The answer to a request is ready, or the connection broke before that.
    func requestEnded(_ request: EndedRequest)
    /// An operation failed through no fault of the client.
    func operationFailed(_ error: any Error, operationID: String)
    /// A client has sent an unknown token. `client` is `nil` once its connection has ended.
    func tokenRefused(client: SocketAddress?)
    /// A page has sent a request, and its origin is not allowed. `origin` is any text of the client.
    func originRefused(_ origin: String)
    /// A request was refused, since its client or the subject of its JWT has used up a share of the server.
    func shareUsedUp(client: SocketAddress?, user: String?, operationID: String)
    /// A connection was accepted.
    func connectionOpened()
    /// A connection has ended.
    func connectionClosed()
    /// The listener pauses, since the system has no descriptor or no memory for another connection.
    func acceptPaused(reason: String)
}

/// A request that was answered or given up.
package struct EndedRequest: Sendable {
    /// As the client sent it.
    package var method: HTTPRequest.Method
    /// Empty if no operation has the path and the method.
    package var operationID: String
    /// `nil`: the connection broke before there was an answer.
    package var status: Int?
    /// From the request's head until its answer was ready.
    package var duration: Duration
}
