internal import ACSBenchmarks
internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSRuntime
internal import ACSWorkloads
internal import ArgumentParser
internal import TransportKit

/// Tells which transport is faster.
struct BenchTransportsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "transports", abstract: "Tells which transport is faster, on this machine or between two hosts.",
        discussion: """
            Measures three real nodes of each transport on free ports of 127.0.0.1, and then each transport alone. \
            Takes about 40 s, and half of that with --quick.

            --details adds more sizes of messages and clusters, and baselines in C. That takes about 4 minutes, and \
            one with --quick. --payloads and --endpoints imply --details. --json and --against measure the details too.

            With --rtt or --loss, as in '--rtt 80ms --loss 1%', it measures writes, a first sync and idle bytes on such a \
            network. That takes about two minutes. It delays and drops real packets in network namespaces of its own, \
            and needs root, or user namespaces and /dev/net/tun.

            To measure between two hosts, run '--listen 10.0.0.1:7950' on one, with its own address. It prints the ports \
            to open, and the command for the other host. That takes less than a minute.
            """,
        helpNames: CommandLineNames.help)

    @Flag(help: "Also shows all tables, the baselines and the method.") var details = false
    @Flag(help: "Fewer and shorter rounds.") var quick = false
    @Option(help: ArgumentHelp("Serves one run of another host at this address.", valueName: "host:port"))
    var listen: String?
    @Option(help: ArgumentHelp("Measures the link to the host that listens there.", valueName: "host:port"))
    var to: String?
    @Option(help: "The key that --listen has printed.") var key: String?
    @OptionGroup var choice: BenchTransportChoice
    @OptionGroup var line: BenchLineOptions
    @Option(
        help: ArgumentHelp(
            "Bytes of a message, besides 200. (default: 64,200,1024,16384,65536)", valueName: "bytes,bytes,…"))
    var payloads: String?
    @Option(
        help: ArgumentHelp(
            "Endpoints of broadcasts, the sender included. (default: 2,4,8,16)", valueName: "number,number,…"))
    var endpoints: String?
    @Option(
        help:
            "Seconds for each figure in each round. (default: 0.2, with --quick 0.1; with --to 0.5 and 0.2) On an emulated network, for the idle bytes. (default: 60, with --quick 10) With --listen, the wait for the other host. (default: 600)"
    ) var seconds: Double?
    @Option(
        help:
            "How often all is measured, in turn. (default: 7, with --quick 5; the details 3; an emulated network or --to 5, with --quick 3)"
    ) var rounds: Int?
    @OptionGroup var databases: BenchDirectory
    @OptionGroup var output: BenchOutput

    private var showsDetails: Bool { details || payloads != nil || endpoints != nil }

    func run() async throws {
        if let listen { return try await serve(on: listen) }
        if let to { return try await measure(to: to) }
        guard key == nil else { throw ValidationError("--key needs --to") }
        if let plan = try makeLinePlan() { return try await run(plan) }
        let plan = try makePlan()
        let candidates = try BenchTransportChoice.candidates(choice.plugins())
        let directory = try databases.checked()
        let machine = Machine(directory: directory, version: BuildInfo.version)
        let standard = TransportRegistry.current.standard.kind
        OpenFiles.setLimit()
        try await output.report("transports") { [showsDetails] progress in
            let kinds = candidates.map(\.kind).joined(separator: ", ")
            TerminalProgress.warn("Measuring \(kinds). This takes \(plan.duration(transportCount: candidates.count)).")
            var report = try await TransportsBenchmark(plan, candidates, progress: progress)
                .report(on: machine, fleet: Fleet(in: directory), standard: standard)
            report.showsDetails = showsDetails
            return report
        }
    }

    private func run(_ plan: LinePlan) async throws {
        let directory: String = try databases.checked()
        let machine: Machine = Machine(directory: directory, version: BuildInfo.version)
        let standard: String = TransportRegistry.current.standard.kind
        try await output.report("transports") { [details] _ in
            TerminalProgress.warn("Measuring \(plan.transports.joined(separator: ", ")): \(plan.network).")
            var report: BenchmarkReport = try await LineBenchmark.report(
                plan, on: machine, fleet: Fleet(in: directory), standard: standard)
            report.showsDetails = details
            return report
        }
    }

    private func makeLinePlan() throws -> LinePlan? {
        guard var plan = try line.plan() else { return nil }
        guard payloads == nil, endpoints == nil else {
            throw ValidationError("--payloads and --endpoints are for loopback, and do not go with --rtt or --loss")
        }
        plan.transports = try choice.plugins().map(\.kind)
        plan.rounds = try checkedRounds() ?? (quick ? 3 : plan.rounds)
        plan.idleSeconds = seconds ?? (quick ? 10 : plan.idleSeconds)
        guard (1...3_600).contains(plan.idleSeconds) else {
            throw ValidationError("--seconds must be 1 to 3600 on an emulated network")
        }
        return plan
    }

    func checkedSeconds() throws -> Double? {
        guard seconds.map((0.02...60).contains) ?? true else { throw ValidationError("--seconds must be 0.02 to 60") }
        return seconds
    }

    func checkedRounds() throws -> Int? {
        guard rounds.map((1...100).contains) ?? true else { throw ValidationError("--rounds must be 1 to 100") }
        return rounds
    }

    func makePlan() throws -> TransportsPlan {
        let payloads = try Self.numbers(
            payloads ?? (quick ? "200,16384" : "64,200,1024,16384,65536"), "payloads", TransportsPlan.payloadLimits)
        let endpoints = try Self.numbers(
            endpoints ?? (quick ? "2,8" : "2,4,8,16"), "endpoints", TransportsPlan.endpointLimits)
        let seconds: Double = try checkedSeconds() ?? (quick ? 0.1 : 0.2)
        let rounds: Int? = try checkedRounds()
        // Programs read the detailed tables from the JSON.
        let needsDetails = showsDetails || output.json != nil || output.against != nil
        return TransportsPlan(
            payloads: payloads, endpoints: endpoints, secondsPerPoint: seconds, rounds: rounds ?? (quick ? 5 : 7),
            detailedRounds: needsDetails ? rounds ?? 3 : 0)
    }

    private static func numbers(_ text: String, _ option: String, _ range: ClosedRange<Int>) throws -> [Int] {
        try text.split(separator: ",", omittingEmptySubsequences: false).map { word in
            guard let number = Int(word), range.contains(number) else {
                throw ValidationError(
                    "--\(option): \(word.isEmpty ? "nothing" : "\(word)") is not a number of "
                        + "\(range.lowerBound) to \(range.upperBound); several are separated by commas")
            }
            return number
        }
    }
}
