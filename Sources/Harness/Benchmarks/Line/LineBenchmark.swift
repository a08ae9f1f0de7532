internal import ACSWorkloads
internal import ACSRuntime
internal import CACSRawLimits
internal import Foundation

/// Compares the transports on an emulated network.
///
/// A worker process measures, since only a new process can enter a user namespace. Plan and outcome pass through files.
/// Each of the two processes cleans up when the other ends, even by SIGKILL.
package enum LineBenchmark {
    private enum Outcome: Codable {
        case findings([LineFindings])
        case failure(String)
    }

    /// The name of the subcommand of `bench` that calls `work`.
    package static let workerCommand: String = "line-worker"

    /// Runs the worker, with its files in the fleet's directory. `standard`: the kind that a node takes by default.
    package static func report(_ plan: LinePlan, on machine: Machine, fleet: Fleet, standard: String) async throws
        -> BenchmarkReport
    {
        defer { fleet.endAll() }
        try JSONEncoder().encode(plan).write(to: planFile(in: fleet.directory))
        var lifeline: Int32 = -1
        let worker: pid_t = ns_start(fleet.executable, "bench", workerCommand, fleet.directory, &lifeline)
        if [EPERM, EACCES, ENOSPC, EINVAL].contains(-worker) { throw Site.forbidden(code: -worker) }
        guard worker > 0 else {
            throw BenchmarkError.failed("the process that measures cannot start: \(String(cString: strerror(-worker)))")
        }
        defer { close(lifeline) }
        try await withTaskCancellationHandler {
            try await Blocking.run {
                while waitpid(worker, nil, 0) < 0, errno == EINTR {}
                endSession(worker)
            }
        } onCancel: { [lifeline] in
            shutdown(lifeline, Int32(SHUT_RDWR))
        }
        guard let bytes = try? Data(contentsOf: outcomeFile(in: fleet.directory)) else {
            throw BenchmarkError.failed("the process that measures has ended without a result")
        }
        switch try JSONDecoder().decode(Outcome.self, from: bytes) {
        case .failure(let text): throw BenchmarkError.failed(text)
        case .findings(let findings): return report(of: findings, plan, on: machine, standard: standard)
        }
    }

    /// The worker's part. The end of its standard input stops the nodes, removes the directory and ends the process.
    package static func work(in directory: String, progress: @escaping @Sendable (String) -> Void) async throws {
        let plan: LinePlan = try JSONDecoder().decode(LinePlan.self, from: Data(contentsOf: planFile(in: directory)))
        let fleet: Fleet = try Fleet(in: directory)
        // Held for good by the thread that ends the process.
        let ending: NSLock = NSLock()
        try SystemThread.start("lifeline") {
            // A wait in stdio would hold a lock that the end of the process needs.
            var byte: UInt8 = 0
            while read(STDIN_FILENO, &byte, 1) < 0, errno == EINTR {}
            ending.lock()
            fleet.endAll()
            unlink(planFile(in: directory).path)
            rmdir(directory)
            _exit(1)
        }.detach()
        try await Blocking.run {
            let outcome: Outcome
            do {
                outcome = .findings(try LineMeasurement(plan: plan, fleet: fleet, progress: progress).run())
            } catch {
                outcome = .failure("\(error)")
            }
            ending.lock()
            fleet.endAll()
            try JSONEncoder().encode(outcome).write(to: outcomeFile(in: directory))
        }
    }

    static func report(of findings: [LineFindings], _ plan: LinePlan, on machine: Machine, standard: String)
        -> BenchmarkReport
    {
        let answer: TransportsAnswer = TransportsAnswer(
            transports: plan.transports, standard: standard, rounds: plan.rounds, sections: findings.sections(plan),
            network: .emulated(plan))
        var report: BenchmarkReport = BenchmarkReport(
            "transports", machine: machine,
            settings: [
                .init("network", plan.network), .init("idle bytes", "counted for \(plan.idleSeconds.compact) s"),
            ])
        report.answer = answer
        report.tables = [answer.table(plan.network)]
        return report
    }

    private static func planFile(in directory: String) -> URL { URL(fileURLWithPath: directory + "/plan.json") }
    private static func outcomeFile(in directory: String) -> URL { URL(fileURLWithPath: directory + "/outcome.json") }

    /// Kills the nodes that a killed worker has left in its session.
    private static func endSession(_ session: pid_t) {
        let processes: [pid_t] = ((try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []).compactMap {
            pid_t($0)
        }
        for process in processes where getsid(process) == session { kill(process, SIGKILL) }
    }
}
