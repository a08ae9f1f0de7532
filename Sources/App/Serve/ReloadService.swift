internal import ACSREST
internal import ACSRuntime
internal import AutoClusterSyncNode
internal import ServiceLifecycle
internal import UnixSignals

/// Reads the credentials and the declarations again at each SIGHUP, and checks once a minute whether the certificate ends soon.
struct ReloadService: Service {
    /// Gets the results.
    let parts: NodeParts
    let credentials: HTTPCredentials
    let declarations: DeclarationReload
    /// Each SIGHUP. Without this sequence the signal would end the process.
    let signals: UnixSignalsSequence

    /// Runs until told to stop.
    func run() async {
        // A restart does not mend this fault.
        parts.noteReload(of: .credentials, faults: credentials.noteHiddenChanges())
        await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                while true {
                    credentials.noteCertificateEnd(now: Int(parts.node.clock.milliseconds / 1_000))
                    try await Task.sleep(for: .seconds(60))
                }
            }
            // Filling a table may take long, and the withdrawal of a token must not wait for that.
            let (requests, request) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
            group.addTask {
                for await _ in requests { parts.noteReload(of: .declarations, faults: await declarations.run()) }
            }
            defer { group.cancelAll() }
            for await _ in signals.cancelOnGracefulShutdown() {
                do {
                    let faults: [String] = try await Blocking.run { credentials.reload() }
                    parts.noteReload(of: .credentials, faults: faults)
                    request.yield()
                } catch {
                    // The system has no thread left. The next signal tries again.
                    credentials.noteFailure("\(error)")
                    parts.noteReload(of: .credentials, faults: ["\(error)"])
                }
            }
        }
    }
}
