package import ACSBenchmarks
internal import ACSCommands
internal import ArgumentParser
internal import Foundation
internal import UnixSignals

/// The files for the findings, which the terminal shows too.
package struct BenchOutput: ParsableArguments {
    @Option(help: ArgumentHelp("Writes all figures to this file as JSON.", valueName: "file")) var json: String?
    @Option(help: ArgumentHelp("Writes the plots to this file.", valueName: "file")) var svg: String?
    @Option(help: ArgumentHelp("Writes a page with figures and plots to this file.", valueName: "file"))
    var html: String?
    @Option(
        help: ArgumentHelp(
            "The JSON of an earlier run. The exit status is 1 if a figure has become worse.", valueName: "file"))
    var against: String?
    @Option(help: ArgumentHelp("The share by which a figure's ratio to that run may be below 1.", valueName: "share"))
    var tolerance = 0.25

    package init() {}

    /// Runs `body`, shows its progress, and writes its report. SIGINT, SIGTERM and SIGHUP cancel `body`, so it can
    /// remove its files and end its processes.
    package func report(
        _ benchmark: String,
        _ body: @escaping @Sendable (_ progress: @escaping @Sendable (String) -> Void) async throws -> BenchmarkReport
    ) async throws {
        try await write(benchmark) {
            let progress = TerminalProgress()
            defer { progress.clear() }
            let signals = await UnixSignalsSequence(trapping: [.sigint, .sigterm, .sighup])
            return try await withThrowingTaskGroup(of: BenchmarkReport?.self) { group in
                group.addTask { try await body { progress.replace(with: $0) } }
                group.addTask {
                    for await _ in signals { break }
                    return nil
                }
                defer { group.cancelAll() }
                guard let report = try await group.next() ?? nil else { throw ExitCode(1) }
                return report
            }
        }
    }

    /// Checks the files before the long measurement.
    private func write(_ benchmark: String, _ make: () async throws -> BenchmarkReport) async throws {
        let earlier = try against.map { try read($0, of: benchmark) }
        let json = try OutputFile(json, option: "json")
        let svg = try OutputFile(svg, option: "svg")
        let html = try OutputFile(html, option: "html")
        warnOfDebugBuild()
        let load = MachineLoad.now
        var report = try await make()
        report.otherProcessesShare = MachineLoad.now.otherProcessesShare(since: load)
        print(report.text, terminator: "")
        fflush(nil)
        // The text of an answer has the warnings. The other reports are Markdown, which programs may read.
        if report.answer == nil { for warning in report.warnings { TerminalProgress.warn("Warning: " + warning) } }
        try json?.write(report)
        try svg?.write(report.svg)
        try html?.write(report.html)
        if let earlier { try compare(report, against: earlier) }
    }

    private func read(_ path: String, of benchmark: String) throws -> RunComparison.Earlier {
        guard (0..<1).contains(tolerance) else { throw ValidationError("--tolerance must be 0 or more, and below 1") }
        guard let bytes = try? FileHandle(forReadingAtPath: path)?.read(upToCount: 16 << 20) else {
            throw ValidationError("--against: \(path) is missing, empty or not a readable file")
        }
        guard let earlier = try? JSONDecoder().decode(RunComparison.Earlier.self, from: bytes),
            earlier.benchmark == benchmark
        else { throw ValidationError("--against: \(path) was not written by 'bench \(benchmark) --json'") }
        return earlier
    }

    private func compare(_ report: BenchmarkReport, against earlier: RunComparison.Earlier) throws {
        guard let comparison = RunComparison(report, against: earlier, tolerance: tolerance) else {
            throw CommandFailure("The earlier run has none of these figures: measure with the same options.")
        }
        print(comparison.table.text, terminator: "")
        guard !comparison.regressions.isEmpty else { return }
        fflush(nil)
        throw CommandFailure("Worse than in the earlier run:\n" + comparison.regressions.joined(separator: "\n"))
    }

    private func warnOfDebugBuild() {
        #if DEBUG
        TerminalProgress.warn("This is a debug build: its figures say nothing.")
        #endif
    }
}
