package import NIOCore

/// Limits on the time and the memory that clients may take.
package struct HTTPLimits: Sendable, Equatable {
    /// The server closes a connection after this time without a request, and also when a request makes no progress for
    /// this time. Most load balancers keep idle connections for 60 s. The server must not close first, or requests get
    /// lost.
    package var idleTimeout: TimeAmount = .seconds(75)
    /// The server closes a connection whose client takes nothing of an answer for this time; over HTTP/2 also a single
    /// stream.
    package var stallTimeout: TimeAmount = .seconds(60)
    /// From a request's head to the end of its body.
    package var bodyTimeout: Duration = .seconds(30)
    /// From the start of a connection to the end of its TLS handshake.
    package var handshakeTimeout: TimeAmount = .seconds(10)
    /// After an early error, the connection stays open this long so that the client can read the answer.
    package var lingerTimeout: TimeAmount = .seconds(2)
    /// The size of one field: its name and value together.
    package var maximumHeaderFieldBytes = 16 << 10
    /// The size of all fields together.
    package var maximumHeaderBytes = 64 << 10
    /// The number of fields in one header.
    package var maximumHeaderCount = 100
    /// The size of one request's body.
    package var maximumBodyBytes = 64 << 10
    /// The memory of unfinished requests of all clients together.
    package var maximumRequestBytes = 64 << 20
    /// The memory of long answers that clients have not taken, for all clients together. Further long answers are
    /// refused.
    package var maximumUnsentBytes = 256 << 20
    /// One client may have a quarter of these connections. See `ConnectionPlaces`.
    package var maximumConnections = 4096
    /// Concurrent requests on one HTTP/2 connection.
    package var maximumStreams = 100

    package init() {}
}
