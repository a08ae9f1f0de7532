internal import ACSAPIValues
internal import ACSCommands
internal import ACSOperations
internal import ArgumentParser

/// The flag of each command that can lose data. The node judges whether the command needs it.
struct ForceOption: ParsableArguments {
    @Flag(name: CommandLineNames.both("force"), help: "Accept the loss of data for which the node refuses the command.")
    var isGiven: Bool = false

    /// The value of `force` in a request.
    var json: JSONValue? { isGiven ? .boolean(true) : nil }

    /// Ends the message of a refusal that has `losses`.
    static let advice: String = "To accept the loss, add --force."

    /// The `losses` of an answer, as lines for the standard output. After a dry run they end with the advice.
    func lines(ofLossesIn answer: JSONObject, isDryRun: Bool) -> [String] {
        let losses: [String] = answer.objects("losses").compactMap { $0.string("message") }
        let lines: [String] = losses.map { Terminal.output.paint("Warning: \($0).", .warning) }
        return lines + (isDryRun && !isGiven && !losses.isEmpty ? [Self.advice] : [])
    }
}
