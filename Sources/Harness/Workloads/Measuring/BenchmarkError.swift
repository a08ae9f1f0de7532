/// Why a benchmark ended without a result.
package enum BenchmarkError: Error, Equatable, CustomStringConvertible {
    /// No process listens on that port of this machine.
    case connectionFailed(port: UInt16)
    /// A connection broke, or a node closed it during a request.
    case connectionLost
    /// An answer was not HTTP/1.1 with a length, or not the JSON that was expected.
    case unreadableAnswer
    /// A node gave no answer for 30 s.
    case noAnswer
    /// The system has no descriptor left for this process.
    case outOfDescriptors
    /// A node behaved unexpectedly. `log`: the end of its output. The file is gone when the error is shown.
    case node(String, log: String)
    /// An expected event did not happen in time.
    case late(String)
    /// A call to a library or to the system failed.
    case failed(String)

    /// A sentence for the user.
    package var description: String {
        switch self {
        case .connectionFailed(let port): "nobody accepts connections on port \(port)"
        case .connectionLost: "a node closed a connection"
        case .unreadableAnswer: "a node gave an answer that cannot be read"
        case .noAnswer: "a node gave no answer for 30 s"
        case .outOfDescriptors: "there are too few file descriptors"
        case .node(let what, let log): log.isEmpty ? what : "\(what). Its log ends with:\n\(log)"
        case .late(let what): "\(what): not in time"
        case .failed(let what): what
        }
    }
}
