internal import ArgumentParser
internal import Benchmarks
internal import Commands
internal import Glibc
internal import UnixSignals

/// The files for the findings, which the terminal shows too.
struct BenchOutput: ParsableArguments {
    @Option(help: "A file for the figures as JSON.") var json: String?
    @Option(help: "A file for the plots.") var svg: String?
    @Option(help: "A file for a page with all of it.") var html: String?

    /// Runs `body`, shows its progress, and writes its report. SIGINT, SIGTERM and SIGHUP cancel `body`, so it can
    /// remove its files and end its processes.
    func report(
        _ body: @escaping @Sendable (_ progress: @escaping @Sendable (String) -> Void) async throws -> BenchmarkReport
    ) async throws {
        try await write {
            let progress = TerminalProgress()
            defer { progress.clear() }
            let signals = await UnixSignalsSequence(trapping: [.sigint, .sigterm, .sighup])
            return try await withThrowingTaskGroup(of: BenchmarkReport?.self) { group in
                group.addTask {
                    try await body { text in
                        progress.clear()
                        progress.show(text)
                    }
                }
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
    private func write(_ make: () async throws -> BenchmarkReport) async throws {
        let json = try OutputFile(json, option: "json")
        let svg = try OutputFile(svg, option: "svg")
        let html = try OutputFile(html, option: "html")
        warnOfDebugBuild()
        let report = try await make()
        print(report.text, terminator: "")
        try json?.write(report)
        try svg?.write(report.svg)
        try html?.write(report.html)
    }

    private func warnOfDebugBuild() {
        #if DEBUG
        TerminalProgress.warn("This is a debug build: its figures say nothing.")
        #endif
    }
}
