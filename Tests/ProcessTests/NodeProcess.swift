import ACSRuntime
import ACSTestSupport
import Foundation
import Testing

/// One real node: the built executable, driven through its command line, signals and REST. It may also be another
/// program that looks at nodes from outside.
final class NodeProcess: Logged {
    struct Exit: Equatable {
        var status: Int32
        var wasSignal: Bool
    }

    /// The path in the environment variable `AUTO_CLUSTER_SYNC`, or the executable that was built with these tests.
    static let executable: URL = {
        if let path = ProcessInfo.processInfo.environment["AUTO_CLUSTER_SYNC"] { return URL(fileURLWithPath: path) }
        let tests = URL(fileURLWithPath: CommandLine.arguments[0]).resolvingSymlinksInPath()
        return tests.deletingLastPathComponent().appendingPathComponent("auto-cluster-sync")
    }()

    let logFile: URL
    private let process = Process()
    private let exited = DispatchSemaphore(value: 0)

    /// Starts the executable with `arguments` in `directory`. Its output is appended to the file `log` there.
    ///
    /// - Parameter launcher: a command prefix that executes the following command in its own process, such as
    ///   `nsenter`.
    convenience init(_ arguments: [String], in directory: URL, log: String, launcher: [String] = []) throws {
        try self.init(command: launcher + [Self.executable.path] + arguments, in: directory, log: log)
    }

    /// Starts any program. `command` is its path and its arguments.
    init(command: [String], in directory: URL, log: String) throws {
        logFile = directory.appendingPathComponent(log)
        if !FileManager.default.fileExists(atPath: logFile.path) {
            _ = FileManager.default.createFile(atPath: logFile.path, contents: nil)
        }
        let handle = try FileHandle(forWritingTo: logFile)
        // Foundation would keep the handle open for ever.
        defer { try? handle.close() }
        try handle.seekToEnd()
        process.executableURL = URL(fileURLWithPath: command[0])
        process.arguments = Array(command.dropFirst())
        process.currentDirectoryURL = directory
        process.standardOutput = handle
        process.standardError = handle
        process.standardInput = FileHandle.nullDevice
        let exited = exited
        process.terminationHandler = { _ in exited.signal() }
        try process.start()
    }

    var pid: Int32 { process.processIdentifier }
    var isRunning: Bool { process.isRunning }
    var output: String { (try? String(contentsOf: logFile, encoding: .utf8)) ?? "" }

    /// Resident memory in bytes.
    var residentBytes: Int { figures.residentBytes }
    /// Resident memory without the pages of the executable, of which the kernel maps more or fewer as its cache has them.
    var anonymousBytes: Int {
        let line = (try? String(contentsOfFile: "/proc/\(pid)/status", encoding: .utf8))?.split(separator: "\n")
            .first { $0.hasPrefix("RssAnon:") }
        return line.flatMap { Int($0.filter(\.isNumber)) }.map { $0 << 10 } ?? 0
    }
    private var figures: ProcessFigures { ProcessFigures(pid: pid) }

    /// The share of one processor that the process takes during `time`. Other load on the machine does not raise it.
    func processorShare(during time: Duration) async throws -> Double {
        let (start, before) = (ContinuousClock.now, figures.processorSeconds)
        try await Task.sleep(for: time)
        return (figures.processorSeconds - before) / ((ContinuousClock.now - start) / .seconds(1))
    }

    /// Whether a line of the log has all these words.
    ///
    /// For lines alone that docs/ promises to operators, where no answer, metric or exit status shows the same.
    func hasLogged(_ words: String...) -> Bool {
        output.split(separator: "\n").contains { line in words.allSatisfy { line.contains($0) } }
    }

    func ready(at client: HTTPClient) async throws {
        try await eventually("\(client.host):\(client.port) is ready") {
            try await client.get("/health/ready").status == 200
        }
    }

    func signal(_ number: Int32) { if isRunning { kill(pid, number) } }

    /// Waits for the process to end; `nil` when it still runs after `seconds`.
    func waitForExit(seconds: Double = Double(Patience.seconds)) -> Exit? {
        guard exited.wait(timeout: .now() + seconds) == .success else { return nil }
        exited.signal()
        return Exit(status: process.terminationStatus, wasSignal: process.terminationReason == .uncaughtSignal)
    }

    /// Stops the process as an operator does, and expects status 0.
    func stop(_ number: Int32 = SIGTERM, sourceLocation: SourceLocation = #_sourceLocation) {
        signal(number)
        let exit = waitForExit()
        #expect(exit == Exit(status: 0, wasSignal: false), "\(output)", sourceLocation: sourceLocation)
    }

    /// Kills the process with SIGKILL: what is not durable is lost.
    func crash() {
        signal(SIGKILL)
        _ = waitForExit()
    }

    deinit { if process.isRunning { kill(process.processIdentifier, SIGKILL) } }
}

/// One node or several, whose logs explain why a wait for them was in vain.
protocol Logged {
    var output: String { get }
}

extension Logged {
    func eventually(
        _ claim: String, within time: Duration = Patience.time, sourceLocation: SourceLocation = #_sourceLocation,
        _ condition: () async throws -> Bool
    ) async throws {
        let start = ContinuousClock.now
        try await ACSTestSupport.eventually(claim, within: time, showing: output, sourceLocation: sourceLocation) {
            // A look costs requests, so a long wait looks less often.
            try await Task.sleep(for: min((ContinuousClock.now - start) / 20, .milliseconds(100)))
            return try await condition()
        }
    }
}
