internal import ACSBenchmarks
internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSRuntime
internal import ArgumentParser
internal import AutoClusterSync
internal import TransportKit

/// Measures a whole application with many records.
struct BenchShopCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "shop", abstract: "Measures a shop with many orders, also during changes and a backup.",
        discussion: """
            Starts nodes on free ports of 127.0.0.1, and ends them. Takes about four minutes by default. Needs disk \
            space for each node's database and two more copies. Each table also goes to the standard error as soon as it is \
            known.
            """, helpNames: CommandLineNames.help)

    @Option(help: "The number of orders.") var orders: Int = 200_000
    @Option(help: "The number of nodes under the mixed load.") var nodes: Int = 1
    @Option(help: "The least length of a phase.") var seconds: Double = 10
    @Option(help: "Requests a second, to all nodes together.") var rate: Int = 200
    @Option(
        help: ArgumentHelp("Parts to measure, separated by commas: size, pages, flood, changes.", valueName: "parts"))
    var only: String?
    @OptionGroup var databases: BenchDirectory
    @OptionGroup var output: BenchOutput

    func run() async throws {
        guard (1_000...50_000_000).contains(orders) else { throw ValidationError("--orders must be 1000 to 50000000") }
        guard (1...9).contains(nodes) else { throw ValidationError("--nodes must be 1 to 9") }
        guard (0.1...600).contains(seconds) else { throw ValidationError("--seconds must be 0.1 to 600") }
        guard (1...10_000).contains(rate) else { throw ValidationError("--rate must be 1 to 10000") }
        let directory: String = try databases.checked()
        let machine: Machine = Machine(directory: directory, version: BuildInfo.version)
        let options: ShopBenchmark.Options = ShopBenchmark.Options(
            orderCount: orders, nodeCount: nodes, seconds: seconds, perSecond: rate,
            transport: TransportRegistry.current.standard.kind, parts: try parts())
        OpenFiles.setLimit()
        try await output.report("shop") { _ in
            try await ShopBenchmark(options, fleet: Fleet(executable: LabProgram.caller, in: directory)).run(
                machine: machine
            ) {
                TerminalProgress.warn($0)
            }
        }
    }

    private func parts() throws -> Set<ShopBenchmark.Part> {
        guard let only else { return Set(ShopBenchmark.Part.allCases) }
        let names: String = ShopBenchmark.Part.allCases.map(\.rawValue).joined(separator: ", ")
        return Set(
            try only.split(separator: ",", omittingEmptySubsequences: false).map { word -> ShopBenchmark.Part in
                guard let part = ShopBenchmark.Part(rawValue: String(word)) else {
                    throw ValidationError("--only: '\(word)' is none of \(names)")
                }
                return part
            })
    }
}
