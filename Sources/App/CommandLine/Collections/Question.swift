internal import ACSCommands
internal import ACSImport
internal import Glibc
internal import NIOCore

/// The question before a write that loses data. A script is not asked.
enum Question {
    /// Whether a person can read the question and answer it.
    static var canBeAsked: Bool { isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1 }

    /// Throws unless the answer is yes. `reason` is a sentence, or `nil` after a warning.
    static func demand(_ reason: String? = nil) throws {
        let question: String = (reason.map { $0 + " " } ?? "") + "Go on? [y/N] "
        try ByteBuffer(string: question).write(to: STDERR_FILENO, named: "the standard error")
        guard ["y", "yes"].contains(FieldNames.key(readLine() ?? "")) else {
            throw CommandFailure("Nothing is changed.")
        }
    }
}
