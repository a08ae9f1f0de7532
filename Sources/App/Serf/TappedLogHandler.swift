internal import Logging

/// A `LineLogHandler` that also feeds a `LogTap`. Lines below the level of `base` go to the tap alone.
struct TappedLogHandler: LogHandler {
    private var base: LineLogHandler
    private let tap: LogTap
    private var followsTap = true

    init(_ base: LineLogHandler, tap: LogTap) {
        self.base = base
        self.tap = tap
    }

    /// A watcher lowers the level. An assigned level is fixed, so a silenced library stays silent.
    var logLevel: Logger.Level {
        get { followsTap ? min(base.logLevel, tap.level ?? .critical) : base.logLevel }
        set { (base.logLevel, followsTap) = (newValue, false) }
    }

    var metadata: Logger.Metadata {
        get { base.metadata }
        set { base.metadata = newValue }
    }

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        let (line, isWritten) = (base.line(of: event), event.level >= base.logLevel)
        if isWritten { base.writer.write(line.text(for: base.writer)) }
        tap.add(line.text, at: event.level, isKept: isWritten)
    }
}
