internal import ACSCommands
internal import ArgumentParser

/// Prints argument-parser's completion script.
struct CompletionsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "completions", abstract: "Prints the script that completes these commands in a shell.",
        discussion: """
            The Debian package installs the scripts. Without it:

              source <(auto-cluster-sync completions bash)
              auto-cluster-sync completions zsh > "$fpath[1]/_auto-cluster-sync"
              auto-cluster-sync completions fish | source
            """, helpNames: CommandLineNames.help)

    @Argument(help: "bash, zsh or fish.", completion: .list(CompletionShell.allCases.map(\.rawValue))) var shell: String

    func run() throws {
        guard let shell = CompletionShell(rawValue: shell) else {
            throw ValidationError("expected bash, zsh or fish, found \(shell)")
        }
        try ResultOptions.write(RootCommand.completionScript(for: shell) + "\n")
    }
}
