internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSOperations
internal import ArgumentParser
internal import Glibc
internal import NIOCore

/// How an operator's command prints its result.
struct ResultOptions: ParsableArguments {
    @Flag(name: CommandLineNames.both("json"), help: "Print the result as JSON, one line for each value.")
    var json = false

    /// Prints `text` for people, or `value` for programs.
    func show(_ text: String, _ value: JSONValue) throws {
        try show(lines: [Terminal.output.paint(lines: text, .strong)], value)
    }

    /// The same for lines that `Terminal.output` has painted.
    func show(lines: [String], _ value: JSONValue) throws { try show(lines: lines, each: [value]) }

    /// The same with one line of JSON for each value.
    func show(lines: [String], each values: [JSONValue]) throws {
        guard json else { return try Self.write(lines.map { $0 + "\n" }.joined()) }
        var buffer = ByteBuffer()
        for value in values {
            buffer.writeJSON(value)
            buffer.writeStaticString("\n")
        }
        // JSON allows the controls from DEL on without an escape, and some terminals obey them.
        let text: String = String(buffer: buffer)
        // Their UTF-8 begins with one of these bytes.
        guard strcspn(text, [0x7f, CChar(truncatingIfNeeded: 0xc2), 0]) < text.utf8.count else {
            return try Self.write(text)
        }
        func isControl(_ scalar: Unicode.Scalar) -> Bool { (0x7f...0x9f).contains(scalar.value) }
        try Self.write(
            text.unicodeScalars.map { isControl($0) ? "\\u00" + String($0.value, radix: 16) : String($0) }.joined())
    }

    /// Writes to the standard output at once.
    static func write(_ text: String) throws {
        try ByteBuffer(string: text).write(to: STDOUT_FILENO, named: "the standard output")
    }
}

extension CommandConfiguration {
    /// The description of an operator's command. `failure` tells when its exit status is 1. `more` tells of a further status.
    static func ofOperator(
        _ name: String, _ abstract: String, _ discussion: String, failure: String, more: String? = nil
    ) -> Self {
        let last = more.map { "; \($0)" } ?? ""
        return Self(
            commandName: name, abstract: abstract,
            discussion: "\(discussion)\n\nExit status: 0 after success; 1 if \(failure); 2 for wrong arguments\(last).",
            helpNames: CommandLineNames.help)
    }
}
