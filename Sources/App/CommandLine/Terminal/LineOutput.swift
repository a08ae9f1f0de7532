internal import ACSImport
internal import Glibc
internal import NIOCore

/// Writes lines of JSON or CSV to the standard output. A file or a pipe gets them as they are. A terminal gets control
/// characters as the escapes of JSON, since the texts come from other people.
struct LineOutput {
    private let isTerminal: Bool = isatty(STDOUT_FILENO) == 1
    /// The start of a line whose end has not come yet. It may end within a character.
    private var rest: [UInt8] = []

    /// The last piece ends with a line feed.
    mutating func write(_ piece: ByteBuffer) throws {
        guard isTerminal else { return try piece.write(to: STDOUT_FILENO, named: "the standard output") }
        rest += piece.readableBytesView
        guard let end = rest.suffix(piece.readableBytes).lastIndex(of: UInt8(ascii: "\n")) else { return }
        try ResultOptions.write(Self.escaped(String(decoding: rest[...end], as: UTF8.self)))
        rest.removeSubrange(...end)
    }

    private static func escaped(_ lines: String) -> String {
        var text: String = ""
        for character in lines {
            let endsLine: Bool = character == "\n" || character == "\r\n"
            for scalar in character.unicodeScalars {
                if !endsLine, Terminal.obeys(scalar) {
                    let digits = String(scalar.value, radix: 16)
                    text += "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
                } else {
                    text.unicodeScalars.append(scalar)
                }
            }
        }
        return text
    }
}
