internal import Glibc

/// The progress of a long command, in one line on the standard error. Prints nothing where the standard error is no
/// terminal.
package struct TerminalProgress {
    private let total: Int
    private let isTerminal = isatty(STDERR_FILENO) == 1

    /// `total` is what `show(_: Int)` counts towards; `show(_: String)` does not need it.
    package init(total: Int = 0) { self.total = total }

    /// Shows `count` of `total`, and nothing once all are done.
    package func show(_ count: Int) { if isTerminal, count < total { write("\(count) of \(total)") } }

    /// Shows `text`.
    package func show(_ text: String) { if isTerminal { write(text) } }

    /// Shows `text` in place of the last one.
    package func replace(with text: String) {
        clear()
        show(text)
    }

    /// Clears the line. Call it before other lines are printed.
    package func clear() { if isTerminal { write("\r\u{1b}[K") } }

    /// Prints a line on the standard error, whether or not that is a terminal.
    package static func warn(_ text: String) { write(text + "\n") }

    private func write(_ text: String) { Self.write(text) }

    private static func write(_ text: String) {
        text.withCString { _ = Glibc.write(STDERR_FILENO, $0, strlen($0)) }
    }
}
