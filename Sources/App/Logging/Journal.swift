internal import ACSRuntime
internal import Glibc
internal import Logging

/// The journal of systemd, which takes a line's priority from a prefix: see sd-daemon(3).
enum Journal {
    /// A process inherits `JOURNAL_STREAM` even if its output is redirected, so the file has to match (systemd.exec(5)).
    static func reads(_ descriptor: Int32) -> Bool {
        var status = stat()
        return fstat(descriptor, &status) == 0 && Environment["JOURNAL_STREAM"] == "\(status.st_dev):\(status.st_ino)"
    }

    /// Gives each of the lines the priority of `level`.
    static func marked(_ lines: String, as level: Logger.Level) -> String {
        let priority: Int =
            switch level {
            case .critical: 2
            case .error: 3
            case .warning: 4
            case .notice: 5
            case .info: 6
            case .debug, .trace: 7
            }
        return lines.split(separator: "\n").map { "<\(priority)>\($0)\n" }.joined()
    }
}
