internal import ACSOperations
internal import AutoClusterSyncNode
internal import Logging

/// Hands every event to a `LineWriter`, as one line.
struct LineLogHandler: LogHandler {
    let label: String
    let writer: LineWriter
    var logLevel = Logger.Level.info
    var metadata = Logger.Metadata()
    var metadataProvider: Logger.MetadataProvider?

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) { writer.write(line(of: event).text(for: writer)) }

    func line(of event: LogEvent) -> LogLine {
        var metadata = metadata
        if let metadataProvider { metadata.merge(metadataProvider.get()) { $1 } }
        if let parent = TraceParent.current { metadata[LogKey.traceParent.rawValue] = .string(parent.text) }
        if let given = event.metadata { metadata.merge(given) { $1 } }
        if let error = event.error { metadata["error"] = "\(error)" }
        // Readers of the log know one source for the program and its node.
        let source = event.source == "AutoClusterSyncNode" ? "AutoClusterSync" : event.source
        return LogLine(
            level: event.level, label: label, source: source, message: event.message.description, metadata: metadata)
    }
}
