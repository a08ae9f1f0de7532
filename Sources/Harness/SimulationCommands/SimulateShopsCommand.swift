internal import ACSCommands
internal import ACSReports
internal import ACSRuntime
internal import ACSSimulation
internal import ArgumentParser

/// `simulate shops`: whether sites that come and go run for years without an operator.
struct SimulateShopsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "shops", abstract: "An office and ten shops that take turns, for many short days.",
        discussion: """
            Data (without tombstones), records and entries are the office's. The bytes sent are those of all sites, a day. \
            The status is 1 if a write is refused, lost or counted twice, if a deleted or expired value returns, if the \
            office ends a day without being synced, or if data or tombstones grow by over a fifth after day 100. The few \
            hundred bytes that each replaced disk leaves in the counters and the set are judged apart from that.
            """, helpNames: CommandLineNames.help)

    @Option(help: "Days of 70 virtual seconds.") var days: Int = 1_000
    @Option(help: "The seed from which everything follows.") var seed: UInt64 = 1
    @Option(help: SimulateCommand.transportHelp) var transport: String = SimulateCommand.transports[0]
    @Option(help: "The nodes' databases: memory or sqlite.") var store: String = StoreKind.memory.rawValue
    @Option(help: ArgumentHelp("A mechanism to switch off.", valueName: "mechanism")) var without: [String] = []
    @Flag(help: "Print whatever happens.") var watch: Bool = false

    func run() async throws {
        guard (1...10_000).contains(days) else { throw ValidationError("--days must be 1 to 10000") }
        var options = WorldOptions()
        options.transport = try SimulateCommand.choice(transport, of: "transport")
        options.store = try SimulateCommand.choice(store, of: "store")
        options.without = try SimulateCommand.mechanisms(without)
        let report: ShopReport = try await Blocking.run { [options, days, seed, watch] in
            let say: (String) -> Void = { print($0) }
            let study = ShopStudy(options, seed: seed, watch: watch ? say : nil)
            for _ in 1...days { study.runDay() }
            study.finish()
            return study.report
        }
        print(table(of: report.nights), terminator: "")
        if let growth = report.growth, let rest = report.growthWithoutFormerNodes {
            print("\nData for each living record: \(Int(growth * 100 + 0.5)) % of that on day \(ShopReport.baseDay).")
            print("Without what replaced disks have left: \(Int(rest * 100 + 0.5)) %.")
        }
        if let growth = report.tombstoneGrowth {
            print(
                "Tombstones and receipts of the last 100 days: \(Int(growth * 100 + 0.5)) % of those of days 101 to 200."
            )
        }
        for miss in report.misses { print("MISSED: \(miss)") }
        guard report.misses.isEmpty else { throw ExitCode(1) }
    }

    private func table(of nights: [ShopReport.Night]) -> String {
        var table = MarkdownTable([
            "day", "data, B", "replaced disks", "left by them, B", "living", "expired", "conflicts", "tombstones",
            "overdue", "receipts", "elements",
            "shares", "sent, kB", "writes", "refused", "days not synced", "rescued",
        ])
        var last: (day: Int, sentBytes: Int) = (-1, 0)
        for (day, night) in zip(1..., nights) where day.isMultiple(of: max(days / 10, 1)) || day == days {
            let kilobytes: Int = (night.sentBytes - last.sentBytes) / (day - last.day) / 1_000
            let figures: [Int] = [
                day, night.dataBytes, night.formerCount, night.formerBytes, night.livingCount, night.expiredCount,
                night.conflictCount,
                night.tombstoneCount, night.overdueCount, night.receiptCount, night.elementCount, night.shareCount,
                kilobytes, night.writeCount,
                night.refusalCount, night.unsyncedDayCount, night.rescuedCount,
            ]
            table.add(figures.map { "\($0)" })
            last = (day, night.sentBytes)
        }
        return table.text
    }
}
