/// The text of a configuration file as the parser gets it, and the slips of typing and pasting that it may have.
///
/// No line or column moves, and no variable is expanded here.
struct YAMLSource {
    /// These would end a plain scalar, as in `[${A}, ${B:-b:1}]`. Within `${…}` the parser gets noncharacters instead.
    private static let indicators = Array("{}[],:?".unicodeScalars)
    private static let masks = indicators.indices.compactMap { Unicode.Scalar(0xFDD0 + $0) }
    private static let curlyQuotes = Array("“”„‘’‚«»".unicodeScalars)

    private let lines: [Substring]

    init(_ text: String) { lines = text.textLines }

    /// The input of the parser, in UTF-8.
    var bytes: [UInt8] { Array(lines.lazy.map(Self.prepared).joined(separator: "\n").utf8) }

    /// A scalar of the parser as it stands in the file.
    static func unmasked(_ text: String) -> String {
        guard text.utf8.contains(where: { $0 >= 0x80 }) else { return text }
        let scalars = text.unicodeScalars.map { scalar in masks.firstIndex(of: scalar).map { indicators[$0] } ?? scalar
        }
        return String(String.UnicodeScalarView(scalars))
    }

    private static func prepared(_ line: Substring) -> String {
        // The parser refuses a tab even before a comment, and control characters even within one.
        let first = line.utf8.first { $0 != UInt8(ascii: " ") && $0 != UInt8(ascii: "\t") }
        let isComment = first == nil || first == UInt8(ascii: "#")
        var scalars: [Unicode.Scalar] = line.unicodeScalars.map {
            $0 == "\t" && isComment ? " " : isPrintable($0) ? $0 : TextDecoder.invalid
        }
        // The parser ends a line, and so a comment, at these characters too.
        if let comment = scalars.indices.first(where: { scalars[$0] == "#" && ($0 == 0 || scalars[$0 - 1].value <= 32) }
        ) {
            for index in comment..<scalars.count where [0x85, 0x2028, 0x2029].contains(scalars[index].value) {
                scalars[index] = " "
            }
        }
        var (start, depth) = (0, 0)
        for index in scalars.indices {
            switch scalars[index] {
            case "{" where index > 0 && scalars[index - 1] == "$":
                if depth == 0 { start = index }
                depth += 1
            case "}" where depth > 0:
                depth -= 1
                guard depth == 0 else { continue }
                for inner in start...index {
                    if let kind = indicators.firstIndex(of: scalars[inner]) { scalars[inner] = masks[kind] }
                }
            // The scalar may end here.
            case "\"", "'": depth = 0
            default: continue
            }
        }
        return String(String.UnicodeScalarView(scalars))
    }

    /// YAML 1.2 §5.1, without the noncharacters that serve as masks.
    private static func isPrintable(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case 0x09, 0x20...0x7e, 0x85, 0xa0...0xfdcf, 0xfdf0...0xfffd, 0x10000...: true
        default: false
        }
    }
}

extension YAMLSource {
    /// The reason why a scalar is not what it looks like. The message shows none of its text.
    static func flaw(of text: String, isPlain: Bool) -> String? {
        guard text.utf8.contains(where: { $0 >= 0x80 }) else { return nil }
        let scalars = Array(text.unicodeScalars)
        if scalars.contains(TextDecoder.invalid) { return "expected text, found \(invalidText)" }
        guard isPlain else { return nil }
        if curlyQuotes.contains(scalars[0]) { return "expected \" or ' as quotes, found \(scalars[0].label)" }
        // In the middle of a file's name such a character may be meant.
        let stray = scalars.indices.first { index in
            scalars[index].isInvisible
                && (index == 0 || index == scalars.count - 1 || ":- ".unicodeScalars.contains(scalars[index - 1])
                    || "# ".unicodeScalars.contains(scalars[index + 1]))
        }
        return stray.map { "expected a plain space or nothing, found \(scalars[$0].label)" }
    }

    private static let invalidText = "a control character or bytes that are not UTF-8; save the file as UTF-8"

    /// The fault for an error of the parser, with its likely cause. Shows nothing of the file, which may have secrets.
    ///
    /// - Parameters:
    ///   - line: from 1.
    ///   - column: from 0.
    func fault(_ problem: String, line: Int, column: Int) -> ConfigurationFault {
        let text = line <= lines.count ? lines[line - 1] : ""
        var message = "expected YAML: \(problem)"
        let found = text.unicodeScalars.dropFirst(column).first
        if found == "\t" {
            message = "expected spaces, found a tab; YAML is indented with spaces"
        } else if text.drop(while: \.isWhitespace).hasPrefix("```") {
            message = "expected YAML, found the ``` of a Markdown code block; remove these lines"
        } else if let found, "@`%".unicodeScalars.contains(found) {
            message += "; a value that begins with \(found) needs quotes"
        } else if let cause = strangeCharacter(upTo: line) {
            message += "; \(cause)"
        } else if text.contains("::") || text.contains("*") && !problem.contains("alias") {
            message += "; an IPv6 address, or a value that begins with *, needs quotes"
        }
        return ConfigurationFault(location: "", line: line, message: message)
    }

    /// The parser takes such a character for a letter, and often fails only some lines later.
    private func strangeCharacter(upTo last: Int) -> String? {
        for (index, line) in lines.prefix(last).enumerated() {
            var isComment = false
            for scalar in line.unicodeScalars {
                isComment = isComment || scalar == "#"
                // For the parser these end a line, and so a comment.
                let isBreak = scalar == "\u{85}" || scalar == "\u{2028}" || scalar == "\u{2029}"
                guard isBreak || !isComment else { continue }
                if !Self.isPrintable(scalar) { return "line \(index + 1) has \(Self.invalidText)" }
                if scalar.isInvisible || Self.curlyQuotes.contains(scalar) {
                    return "line \(index + 1) has the character \(scalar.label)"
                }
            }
        }
        return nil
    }
}
