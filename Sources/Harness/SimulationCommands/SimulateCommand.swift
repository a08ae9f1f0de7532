internal import ACSCommands
internal import ACSSimulation
package import ArgumentParser

/// `simulate`: runs clusters in virtual time, to find broken promises and to plan.
package struct SimulateCommand: AsyncParsableCommand {
    private static let examples = """
        Examples:
          auto-cluster-sync simulate --seed 7
              Three nodes, a minute of chaos, one seed.
          auto-cluster-sync simulate --seed 7 --watch
              The same, told line by line.
          auto-cluster-sync simulate --nodes 50 --seed 7 --minutes 10 --faults cuts --transport \(transports.last ?? "")
              Fifty nodes over the model of that transport, ten minutes of cut networks.
          auto-cluster-sync simulate --seeds 1..1000 --nodes 3..9
              A thousand runs over all cores, each with a number of nodes that follows from its seed.
          auto-cluster-sync simulate --seeds 1..50 --without walks
              The same with a mechanism switched off: some checker must notice.
          auto-cluster-sync simulate plan --nodes 10,100,1000
              How fast writes spread, what traffic costs and how soon deaths are noticed, by size of cluster.
          auto-cluster-sync simulate star --shops 12,100
              What the links of an office and its shops carry.
          auto-cluster-sync simulate pauses --nodes 100 --minutes 60
              A quarter of the nodes stands still for 5 s now and then: who is declared failed?
          auto-cluster-sync simulate mutations
              Each mechanism switched off in turn: who notices?

        The same arguments give the same lines, on every run and on every machine. The status is 1 when a promise was \
        broken; the last line says how to see it again.
        """

    /// Names, help and subcommands.
    package static let configuration = CommandConfiguration(
        commandName: "simulate", abstract: "Run clusters in virtual time, with faults, and check every promise.",
        discussion: examples,
        subcommands: [
            SimulateRunCommand.self, SimulatePlanCommand.self, SimulatePausesCommand.self, SimulateChurnCommand.self,
            SimulateShopsCommand.self, SimulateStarCommand.self, SimulateMutationsCommand.self,
            SimulateTransportsCommand.self,
        ],
        defaultSubcommand: SimulateRunCommand.self, helpNames: CommandLineNames.help)

    package init() {}

    static func mechanisms(_ names: [String]) throws -> Set<Mechanism> {
        Set(try names.map { try choice($0, of: "without") })
    }

    /// The transports that the simulator has a model of.
    static let transports = TransportKind.allCases.map(\.rawValue)
    static let transportHelp: ArgumentHelp = "The transport that is modelled: \(transports.joined(separator: " or "))."

    /// The case that the value of an option names.
    static func choice<Choice: RawRepresentable<String> & CaseIterable>(_ name: String, of option: String) throws
        -> Choice
    {
        if let choice = Choice(rawValue: name) { return choice }
        let all = Choice.allCases.map(\.rawValue).joined(separator: Choice.allCases.count == 2 ? " or " : ", ")
        throw ValidationError("--\(option): there is no \(name); it can be \(all)")
    }
}
