internal import ACSCommands
internal import ACSReports
internal import ACSRuntime
internal import ACSSimulation
internal import ArgumentParser
internal import Transport

/// `simulate star`: what the links of an office and its shops carry.
struct SimulateStarCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "star", abstract: "The bytes on the links of an office and its shops, idle and selling.",
        discussion: """
            All nodes have the profile wan, and a round trip takes 45 ms. Each packet counts with 140 bytes for IP, \
            encryption and WireGuard. TCP's acknowledgements and keep-alives do not count.
            """, helpNames: CommandLineNames.help)

    @Option(help: "Numbers of shops, with commas between them.") var shops: String = "12"
    @Option(help: "Seconds between two sales of a shop.") var period: Double = 10
    @Option(help: "Minutes of virtual time without sales.") var idleMinutes: Int = 30
    @Option(help: "Minutes of virtual time with sales.") var sellingMinutes: Int = 2
    @Flag(help: "Name no hub, so that all nodes talk to each other.") var mesh: Bool = false
    @Flag(help: "Keep each shop's sales and stock at that shop and the office.") var separateSites: Bool = false
    @Option(help: SimulateCommand.transportHelp) var transport: String = SimulateCommand.transports[0]
    @Option(help: "The seed from which everything follows.") var seed: UInt64 = 1

    func run() async throws {
        let counts: [Int] = shops.split(separator: ",", omittingEmptySubsequences: false).map { Int($0) ?? 0 }
        guard counts.allSatisfy((1...1_000).contains) else {
            throw ValidationError("--shops must be numbers from 1 to 1000, such as 4,12")
        }
        guard !mesh || !separateSites else { throw ValidationError("--separate-sites needs a hub, so omit --mesh") }
        guard (0.1...3_600).contains(period) else { throw ValidationError("--period must be 0.1 to 3600") }
        guard [idleMinutes, sellingMinutes].allSatisfy((1...1_440).contains) else {
            throw ValidationError("--idle-minutes and --selling-minutes must be 1 to 1440")
        }
        let transport: TransportKind = try SimulateCommand.choice(transport, of: "transport")
        let phases: [(name: String, length: Duration, period: Duration?)] = [
            ("idle", .seconds(60 * idleMinutes), nil), ("selling", .seconds(60 * sellingMinutes), .seconds(period)),
        ]
        let text: String = try await Blocking.run { [mesh, separateSites, seed] in
            var table = MarkdownTable([
                "shops", "state", "a shop, MB a day", "the office, MB a day", "a shop's commits a minute",
                "reconciliations", "slowest sale, s",
            ])
            for count in counts {
                let study = StarStudy(
                    shopCount: count, hasHub: !mesh, hasSeparateSites: separateSites, transport: transport, seed: seed)
                for phase in phases {
                    let found: StarStudy.Finding = study.run(for: phase.length, sellingEvery: phase.period)
                    table.add([
                        "\(count)", phase.name, found.shopMegabytesPerDay.short, found.officeMegabytesPerDay.short,
                        found.commitsPerMinute.short, "\(found.reconciliationCount)",
                        found.slowestSale?.inSeconds.short ?? "-",
                    ])
                }
            }
            return table.text
        }
        print(text, terminator: "")
    }
}
