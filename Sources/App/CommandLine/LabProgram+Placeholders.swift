internal import ArgumentParser

/// The laboratory's commands as the help of `auto-cluster-sync` lists them. None of these ever runs.
extension LabProgram.Commands {
    static let placeholders = Self(
        simulate: Simulate.self,
        benchmarks: [Cluster.self, Store.self, Events.self, Shop.self, Compare.self, BareHandler.self])

    /// Whether the arguments begin with one of these commands.
    func has(_ arguments: ArraySlice<String>) -> Bool {
        let paths: [[String]] = [[simulate._commandName]] + benchmarks.map { ["bench", $0._commandName] }
        return paths.contains { arguments.starts(with: $0) }
    }

    private struct Simulate: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "simulate", abstract: "Run clusters in virtual time, with faults, and check every promise.")
    }

    private struct Cluster: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "cluster", abstract: "Real nodes: creates, reads, replication, full sync, failures, memory.")
    }

    private struct Store: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "store", abstract: "The store of real nodes, beside plain C loops over SQLite and the disk.")
    }

    private struct Events: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "events", abstract: "Measures what readers of /events cost a node.")
    }

    private struct Shop: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "shop", abstract: "Measures a shop with many orders, also during changes and a backup.")
    }

    private struct Compare: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "compare", abstract: "Tells whether this program is slower than another build of it.")
    }

    private struct BareHandler: ParsableCommand {
        static let configuration = CommandConfiguration(commandName: "bare-handler", shouldDisplay: false)
    }
}
