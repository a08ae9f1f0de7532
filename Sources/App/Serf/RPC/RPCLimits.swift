/// The bounds of a server. `DESIGN.md` says what happens at each of them.
struct RPCLimits: Sendable {
    var connectionCount = 16
    /// Queries of all connections together.
    var queryCount = 4
    /// Monitors, event streams and queries of one connection.
    var streamCount = 4
    /// Unsent records of one stream.
    var recordCount = 1_024
    /// For the handshake and the key.
    var admissionTime: Duration = .seconds(5)
    /// For the socket to take one answer or record.
    var writeTime: Duration = .seconds(10)
}
