internal import ACSBenchmarks
internal import ACSNodeConfiguration
internal import ACSWorkloads
internal import ArgumentParser
internal import Keys
internal import TransportKit

/// `--listen` and `--to`.
extension BenchTransportsCommand {
    func serve(on address: String) async throws {
        try refuseLocalOptions()
        try refuse(
            [
                "to": to != nil, "key": key != nil, "quick": quick, "details": details, "rounds": rounds != nil,
                "json": output.json != nil, "svg": output.svg != nil, "html": output.html != nil,
                "against": output.against != nil,
            ], "does not go with --listen: give it to the command on the other host")
        let seconds: Double = seconds ?? 600
        guard (1...86_400).contains(seconds) else {
            throw ValidationError("--seconds must be 1 to 86400 with --listen")
        }
        try await BenchHosts(address, option: "listen", plugins: choice.plugins(), key: .random())
            .listen(seconds: seconds)
    }

    func measure(to address: String) async throws {
        try refuseLocalOptions()
        guard let key = key.flatMap({ ClusterKey(base64: $0) }) else {
            throw ValidationError(
                "--to needs the whole --key that 'bench transports --listen' prints on the other host")
        }
        let seconds: Double = try checkedSeconds() ?? (quick ? 0.2 : 0.5)
        let rounds: Int? = try checkedRounds() ?? (quick ? 3 : nil)
        let plugins: [TransportPlugin] = try choice.plugins()
        let hosts = try await BenchHosts(address, option: "to", plugins: plugins, key: key)
        let machine = Machine(directory: ".", version: BuildInfo.version)
        try await output.report("transports") { [details] progress in
            let benchmark = HostsBenchmark(
                kinds: plugins.map(\.kind), seconds: seconds, rounds: rounds, progress: progress)
            var report: BenchmarkReport = try await benchmark.report(
                from: hosts.bindClient(), to: hosts.address, on: machine)
            report.showsDetails = details
            return report
        }
    }

    private func refuseLocalOptions() throws {
        try refuse(
            [
                "rtt": line.rtt != nil, "loss": line.loss != nil, "congestion": line.congestion != nil,
                "records": line.records != nil, "payloads": payloads != nil, "endpoints": endpoints != nil,
                "directory": databases.directory != nil,
            ], "is for a run on one machine, and does not go with --listen or --to")
    }

    private func refuse(_ isGiven: KeyValuePairs<String, Bool>, _ reason: String) throws {
        if let option = isGiven.first(where: \.value) { throw ValidationError("--\(option.key) \(reason)") }
    }
}
