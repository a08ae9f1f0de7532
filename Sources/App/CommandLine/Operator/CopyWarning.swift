internal import ACSAPIValues
internal import ACSImport
internal import ACSOperations
internal import ArgumentParser
internal import Glibc
internal import NIOCore

/// The warning that a backup or an export may lack writes of other nodes.
struct CopyWarning {
    /// The end of a command that has written such a file.
    static let exit = ExitCode(3)
    /// The sentence for the help of these commands.
    static let help =
        "3 if the result may lack writes, since the node was not synced, reached none of the other replicas, or had yet to take over writes by SQL"

    private let text: String

    /// `kind`: `backup` or `export`. `doubt`: the node's reason; without one there is no warning.
    init?(_ kind: String, doubt: String?) {
        guard let doubt else { return nil }
        text = "the \(kind) may lack writes: \(doubt)"
    }

    var json: JSONValue { .string(text) }

    /// Writes to the standard error. A failure to do so changes no result.
    func show() {
        let line = Terminal.errors.paint("Warning: \(text)", .warning) + "\n"
        try? ByteBuffer(string: line).write(to: STDERR_FILENO, named: "the standard error")
    }

    /// Shows the warning, and ends the command with its status.
    func raise() throws {
        show()
        throw Self.exit
    }
}
