internal import ACSBenchmarks
internal import ArgumentParser
internal import Foundation

/// The emulated network of `bench transports`.
struct BenchLineOptions: ParsableArguments {
    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("Emulates this round trip between all nodes: 0ms to 2s.", valueName: "time"))
    var rtt: String?
    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("Drops this share of the packets in each direction: 0% to 20%.", valueName: "percent"))
    var loss: String?
    @Option(
        help: ArgumentHelp(
            "TCP's congestion control on that network, such as bbr or cubic. (default: this machine's)",
            valueName: "name"))
    var congestion: String?
    @Option(
        help: ArgumentHelp(
            "CSV or JSON with the records of the first sync on that network. (default: 10,000 sample records)",
            valueName: "file"))
    var records: String?

    /// The network and its records; `nil` without `--rtt` and `--loss`.
    func plan() throws -> LinePlan? {
        guard rtt != nil || loss != nil else {
            guard congestion == nil else { throw ValidationError("--congestion needs --rtt or --loss") }
            guard records == nil else { throw ValidationError("--records needs --rtt or --loss") }
            return nil
        }
        var plan: LinePlan = LinePlan()
        if let rtt {
            guard let seconds = Self.number(rtt, units: ["ms": 0.001, "s": 1]), seconds <= 2 else {
                throw ValidationError("--rtt: '\(rtt)' is not a time of 0ms to 2s with its unit, such as 80ms")
            }
            plan.roundTripSeconds = seconds
        }
        if let loss {
            guard let share = Self.number(loss, units: ["%": 0.01]), share <= 0.2 else {
                throw ValidationError("--loss: '\(loss)' is not a share of 0% to 20% with its percent sign, such as 1%")
            }
            plan.loss = share
        }
        if let congestion { plan.congestion = congestion.lowercased() }
        if let records {
            // The benchmark reads the file several times, so a pipe does not do.
            let file: URL = URL(fileURLWithPath: records)
            guard
                (try? file.resolvingSymlinksInPath().resourceValues(forKeys: [.isRegularFileKey]))?.isRegularFile
                    == true,
                FileManager.default.isReadableFile(atPath: file.path)
            else { throw ValidationError("--records: \(records) is missing, or not a regular file that can be read") }
            plan.file = file.path
        }
        return plan
    }

    /// A decimal number times its unit. Only zero needs no unit: 80 or 0.01 alone could mean two things.
    private static func number(_ text: String, units: [String: Double]) -> Double? {
        let digits: Substring = text.prefix { $0.isNumber || $0 == "." }
        let unit: String = text.dropFirst(digits.count).drop { $0 == " " }.lowercased()
        guard let number = Double(digits) else { return nil }
        return number == 0 && unit.isEmpty ? 0 : units[unit].map { $0 * number }
    }
}
