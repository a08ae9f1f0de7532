internal import Logging

/// The keys of log metadata. The message is a constant text; variables stand under these keys.
enum LogKey: String {
    case clientAddress = "client.address"
    case rpcAddress = "rpc.address"
    case url
    case reason
    case count
    case seconds
    case date
    case repeats
    case path
    case reloaded
    case method = "http.method"
    case operation = "http.operation"
    case status = "http.status"
    case traceParent = "traceparent"
    case durationMilliseconds = "duration_ms"
    case fingerprint = "store.fingerprint"
}

extension Logger {
    /// Logs a constant text with variables under keys from one list.
    func log(_ level: Level, _ message: Message, _ metadata: KeyValuePairs<LogKey, any CustomStringConvertible>) {
        guard level >= logLevel else { return }
        var values = Metadata()
        for (key, value) in metadata { values[key.rawValue] = .string(value.description) }
        log(level: level, message, metadata: values)
    }
}
