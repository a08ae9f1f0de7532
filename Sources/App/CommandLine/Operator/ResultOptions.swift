internal import ArgumentParser
internal import Commands
internal import NIOCore
internal import Operations

/// How an operator's command prints its result.
struct ResultOptions: ParsableArguments {
    @Flag(name: CommandLineNames.both("json"), help: "Print the result as one line of JSON.")
    var json = false

    /// Prints `text` for people, or `value` for programs.
    func show(_ text: String, _ value: JSONValue) {
        var buffer = ByteBuffer()
        buffer.writeJSON(value)
        print(json ? String(buffer: buffer) : text)
    }
}

extension CommandConfiguration {
    /// The description of an operator's command. `failure` tells when its exit status is 1.
    static func ofOperator(_ name: String, _ abstract: String, _ discussion: String, failure: String) -> Self {
        Self(
            commandName: name, abstract: abstract,
            discussion: "\(discussion)\n\nExit status: 0 after success; 1 if \(failure); 2 for wrong arguments.",
            helpNames: CommandLineNames.help)
    }
}
