internal import ACSNodeConfiguration
internal import ACSREST
internal import ACSRuntime
internal import AutoClusterSyncNode
internal import Logging
internal import ServiceLifecycle
internal import UnixSignals

/// Reads the credentials and the declarations again at each SIGHUP, and follows the shared declarations. Checks once a minute
/// whether the certificate ends soon.
struct ReloadService: Service {
    /// The time before the next try to follow doubles, since each try may write much.
    private static let retryPauses: ClosedRange<Duration> = .seconds(5) ... .seconds(300)

    private let parts: NodeParts
    private let credentials: HTTPCredentials
    private let declarations: DeclarationReload
    private let signals: UnixSignalsSequence
    private let verdict: ReloadVerdict? = ReloadVerdict()
    private let requests: (stream: AsyncStream<Void>, continuation: AsyncStream<Void>.Continuation) =
        AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    /// For each signal that the declarations have not answered, what it has done to the credentials.
    private let unanswered: LockedBox<[ReloadResult]> = LockedBox([])

    /// `parts` gets the results. `signals`: each SIGHUP; without this sequence the signal would end the process.
    init(
        parts: NodeParts, credentials: HTTPCredentials, declarations: DeclarationReload, signals: UnixSignalsSequence
    ) {
        self.parts = parts
        self.credentials = credentials
        self.declarations = declarations
        self.signals = signals
        declarations.onSharedDeclarations { [request = requests.continuation] in request.yield() }
    }

    /// Runs until told to stop.
    func run() async {
        await verdict?.write([])
        await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                while true {
                    credentials.noteCertificateEnd(now: Int(parts.node.clock.milliseconds / 1_000))
                    try await Task.sleep(for: .seconds(60))
                }
            }
            // Filling a table may take long, and the withdrawal of a token must not wait for that.
            group.addTask { for await _ in requests.stream { await reloadDeclarations() } }
            if parts.node.configuration.sharesDeclarations { group.addTask { try await retryFollowing() } }
            defer { group.cancelAll() }
            for await _ in signals.cancelOnGracefulShutdown() {
                do {
                    let result: ReloadResult = try await Blocking.run { credentials.reload() }
                    parts.noteReload(of: .credentials, faults: result.faults)
                    unanswered.update { $0.append(result) }
                    requests.continuation.yield()
                } catch {
                    // The system has no thread left. The next signal tries again.
                    credentials.noteFailure("\(error)")
                    parts.noteReload(of: .credentials, faults: ["\(error)"])
                }
            }
        }
    }

    private func reloadDeclarations() async {
        let signalled: [ReloadResult] = unanswered.exchange([])
        if !signalled.isEmpty {
            let result: ReloadResult = await declarations.run()
            parts.noteReload(of: .declarations, faults: result.faults)
            parts.noteReload(of: .ignoredEdit, faults: declarations.ignoredEdit)
            for first in signalled where !Task.isCancelled { logEnd(of: first, and: result) }
            if unanswered.value.isEmpty {
                let faults: [String] = parts.reloadFaults(of: [.credentials, .declarations, .ignoredEdit])
                await verdict?.write(faults + (parts.node.keptDeclarations.map { [$0] } ?? []))
            }
        }
        parts.noteReload(of: .sharedDeclarations, faults: await declarations.follow())
        parts.noteReload(of: .ignoredEdit, faults: declarations.ignoredEdit)
    }

    /// The one line for a signal. A reload that has only failed has said so.
    private func logEnd(of first: ReloadResult, and last: ReloadResult) {
        let lists: [String] = [last, first].map { $0.reloaded.joined(separator: ", ") }.filter { !$0.isEmpty }
        guard !lists.isEmpty || (first.faults + last.faults + declarations.ignoredEdit).isEmpty else { return }
        var metadata: Logger.Metadata = [LogKey.reloaded.rawValue: .string(lists.first ?? "nothing")]
        if lists.count > 1 { metadata[LogKey.alsoReloaded.rawValue] = .string(lists[1]) }
        parts.node.logger.info("Reloaded", metadata: metadata)
    }

    private func retryFollowing() async throws {
        var pause: Duration = Self.retryPauses.lowerBound
        while true {
            try await Task.sleep(for: pause)
            let hasWork: Bool = parts.node.hasToFollow
            if hasWork { requests.continuation.yield() }
            pause = hasWork ? min(pause * 2, Self.retryPauses.upperBound) : Self.retryPauses.lowerBound
        }
    }
}
