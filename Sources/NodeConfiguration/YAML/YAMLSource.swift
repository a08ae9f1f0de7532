/// The text of a configuration file as the parser gets it, and the slips of typing and pasting that it may have.
///
/// The parser gets the text as it is, except for the punctuation of variables. No variable is expanded here.
struct YAMLSource {
    /// These would end a plain scalar, as in `[${A}, ${B:-b:1}]`. Within `${…}` the parser gets noncharacters instead.
    private static let indicators = Array("{}[],:?".unicodeScalars)
    private static let masks = indicators.indices.compactMap { Unicode.Scalar(0xFDD0 + $0) }
    private static let curlyQuotes = Array("“”„‘’‚«»".unicodeScalars)

    private let lines: [Substring]
    /// The input of the parser, in UTF-8.
    let bytes: [UInt8]

    init(_ text: String) throws(ConfigurationFault) {
        lines = text.textLines
        if let index = lines.firstIndex(where: { $0.unicodeScalars.contains(where: Self.masks.contains) }) {
            throw ConfigurationFault(location: "", line: index + 1, message: "expected text, found a noncharacter")
        }
        bytes = Array(Self.masked(text).utf8)
    }

    /// A scalar of the parser as it stands in the file.
    static func unmasked(_ text: String) -> String {
        guard text.utf8.contains(where: { $0 >= 0x80 }) else { return text }
        let scalars = text.unicodeScalars.map { scalar in masks.firstIndex(of: scalar).map { indicators[$0] } ?? scalar
        }
        return String(String.UnicodeScalarView(scalars))
    }

    private static func masked(_ text: String) -> String {
        var scalars: [Unicode.Scalar] = Array(text.unicodeScalars)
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
            case "\"", "'", "\n", "\r": depth = 0
            default: continue
            }
        }
        return String(String.UnicodeScalarView(scalars))
    }
}

extension YAMLSource {
    /// The reason why a scalar is not what it looks like. The message shows none of its text.
    static func flaw(of text: String, isPlain: Bool) -> String? {
        guard isPlain, text.utf8.contains(where: { $0 >= 0x80 }) else { return nil }
        let scalars = Array(text.unicodeScalars)
        if curlyQuotes.contains(scalars[0]) { return "expected \" or ' as quotes, found \(scalars[0].label)" }
        // In the middle of a file's name such a character may be meant.
        let stray = scalars.indices.first { index in
            scalars[index].isInvisible
                && (index == 0 || index == scalars.count - 1 || ":- ".unicodeScalars.contains(scalars[index - 1])
                    || "# ".unicodeScalars.contains(scalars[index + 1]))
        }
        return stray.map { "expected a plain space or nothing, found \(scalars[$0].label)" }
    }

    /// The fault for a character that YAML forbids (§5.1), at an offset of `bytes`.
    func fault(atOffset offset: Int) -> ConfigurationFault {
        ConfigurationFault(
            location: "", line: String(decoding: bytes.prefix(offset), as: UTF8.self).textLines.count,
            message: "expected text, found a control character; remove it, and save the file as UTF-8")
    }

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
                if scalar.isInvisible || Self.curlyQuotes.contains(scalar) {
                    return "line \(index + 1) has the character \(scalar.label)"
                }
            }
        }
        return nil
    }
}
