internal import Glibc

/// The progress of a long command, in one line on the standard error. Prints nothing where the standard error is no
/// terminal.
package struct TerminalProgress {
    private let isTerminal = isatty(STDERR_FILENO) == 1

    /// Looks whether the standard error is a terminal.
    package init() {}

    /// Shows `count` of `total` in place of the last text, and nothing once all are done.
    package func show(_ count: Int, of total: Int) { replace(with: count < total ? "\(count) of \(total)" : "") }

    /// Shows `text` in place of the last one.
    package func replace(with text: String) { if isTerminal { Self.write("\r\u{1b}[K" + text) } }

    /// Clears the line. Call it before other lines are printed.
    package func clear() { replace(with: "") }

    /// Prints a line on the standard error, whether or not that is a terminal.
    package static func warn(_ text: String) { write(text + "\n") }

    private static func write(_ text: String) {
        text.withCString { _ = Glibc.write(STDERR_FILENO, $0, strlen($0)) }
    }
}
