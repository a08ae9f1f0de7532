internal import ACSCommands
internal import ACSRuntime
package import ArgumentParser
internal import Glibc

/// `auto-cluster-sync-lab`: this program with the simulator and all benchmarks linked in.
///
/// `auto-cluster-sync` knows only the names of those commands, and starts the other program for them.
package enum LabProgram {
    /// The commands that only the laboratory has.
    package struct Commands: Sendable {
        let simulate: any ParsableCommand.Type
        let benchmarks: [any ParsableCommand.Type]

        package init(simulate: any ParsableCommand.Type, benchmarks: [any ParsableCommand.Type]) {
            self.simulate = simulate
            self.benchmarks = benchmarks
        }
    }

    private static let name: String = "auto-cluster-sync-lab"
    private static let callerVariable: String = "AUTO_CLUSTER_SYNC"
    /// These describe all commands with their options, so only the laboratory can make them complete.
    private static let descriptions: Set<String> = ["completions", "manual", "--experimental-dump-help"]

    @TaskLocal static var commands: Commands = .placeholders

    /// The program that has started the laboratory. Benchmarks measure its nodes. `nil`: the user has started it.
    package static var caller: String? { Environment[callerVariable].flatMap(resolved) }

    /// Replaces this process by the laboratory if the arguments of the process are for it. Returns otherwise.
    static func startIfNeeded() throws {
        let words: [String] = CommandLineNames.normalized(Array(CommandLine.arguments.dropFirst()))
        let isNeeded: Bool = Commands.placeholders.has(words.drop { $0 == "help" })
        guard isNeeded || descriptions.contains(words.first ?? "") else { return }
        let own: String? = resolved("/proc/self/exe")
        guard let path = find(beside: own) else {
            guard isNeeded else { return }
            throw CommandFailure(
                "This command needs the program \(name), which is neither beside this program nor in PATH. "
                    + "Build it with 'make lab', or install it from the archive of this release.")
        }
        if let own { setenv(callerVariable, own, 1) }
        execv(path, ([path] + CommandLine.arguments.dropFirst()).map { strdup($0) } + [nil])
        throw SystemFailure(cannot: "start \(path)")
    }

    private static func find(beside program: String?) -> String? {
        let home: [Substring] = program.flatMap { path in path.lastIndex(of: "/").map { [path[..<$0]] } } ?? []
        let directories: [Substring] = home + (Environment["PATH"] ?? "").split(separator: ":")
        return directories.map { "\($0)/\(name)" }.first { access($0, X_OK) == 0 }
    }

    private static func resolved(_ path: String) -> String? {
        guard let absolute = realpath(path, nil) else { return nil }
        defer { free(absolute) }
        return String(cString: absolute)
    }
}
