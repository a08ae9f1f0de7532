internal import ACSRuntime
internal import Glibc

/// The abilities of the place where output goes.
struct Terminal: Sendable {
    /// The meaning of a text. The raw values are those of ECMA-48 §8.3.117.
    enum Style: Int {
        case plain = 0
        case strong = 1
        case faint = 2
        case bad = 31
        case good = 32
        case warning = 33
    }

    private static let printableASCII: String = String(decoding: UInt8(ascii: " ")...UInt8(ascii: "~"), as: UTF8.self)

    static var output: Self { Self(STDOUT_FILENO) }
    static var errors: Self { Self(STDERR_FILENO) }

    /// Whether a person looks at the output, on a terminal that understands control sequences.
    var isInteractive = false
    var hasColours = false

    /// Whether a terminal may take the character for a command.
    static func obeys(_ scalar: Unicode.Scalar) -> Bool {
        // The tables of Unicode are slow.
        guard !scalar.isASCII else { return scalar.value < 0x20 || scalar.value == 0x7f }
        return scalar.properties.generalCategory == .control || scalar.properties.isBidiControl
    }

    /// One line for this terminal. Texts come from other people, so their control characters are replaced.
    func paint(_ text: String, _ style: Style = .plain) -> String {
        var text: String = text
        if strspn(text, Self.printableASCII) < text.utf8.count, text.unicodeScalars.contains(where: Self.obeys) {
            let scalars: [Unicode.Scalar] = text.unicodeScalars.map { scalar in
                guard Self.obeys(scalar) else { return scalar }
                return scalar.properties.isWhitespace ? " " : "\u{fffd}"
            }
            text = String(String.UnicodeScalarView(scalars))
        }
        return hasColours && style != .plain && !text.isEmpty ? "\u{1b}[\(style.rawValue)m\(text)\u{1b}[0m" : text
    }

    /// Like `paint`, for several lines. Only the first line gets the style.
    func paint(lines text: String, _ style: Style) -> String {
        text.split(separator: "\n", omittingEmptySubsequences: false).enumerated()
            .map { paint(String($1), $0 == 0 ? style : .plain) }.joined(separator: "\n")
    }

    /// The text that replaces the whole screen with `lines`. It changes no mode, so an interruption leaves nothing to undo.
    func screen(_ lines: [String]) -> String { "\u{1b}[H" + lines.map { $0 + "\u{1b}[K\n" }.joined() + "\u{1b}[J" }
}

extension Terminal {
    /// Follows https://no-color.org.
    private init(_ descriptor: Int32) {
        isInteractive = isatty(descriptor) == 1 && Environment["TERM"] != "dumb"
        hasColours = isInteractive && Environment["NO_COLOR"] == nil
    }
}
