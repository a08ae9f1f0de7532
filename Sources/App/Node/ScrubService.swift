internal import Logging
internal import Runtime
internal import ServiceLifecycle
internal import Store

/// Drives the scrub of the store. Once a second it also lets the store notice what other programs have done to the files,
/// and tidies up.
struct ScrubService: Service {
    /// For a process that was suspended during a step.
    private static let longestPause = Duration.seconds(120)

    private let parts: NodeParts
    private let tidying: Tidying
    private let passes: AtomicCount
    private let logger: Logger
    private let failures: FailureLog

    /// - Parameter passes: counts the passes that have ended.
    init(parts: NodeParts, tidying: Tidying, passes: AtomicCount, logger: Logger) {
        self.tidying = tidying
        self.parts = parts
        self.passes = passes
        self.logger = logger
        failures = FailureLog(logger: logger)
    }

    /// Runs until told to stop.
    func run() async {
        await cancelWhenGracefulShutdown {
            var (scrub, nextStep, pause) = (Scrub(), ContinuousClock.now, Duration.zero)
            var (tidying, proofSteps) = (tidying, Int?.some(0))
            while await SecondTick.next(after: pause) {
                guard let store = parts.store else { continue }
                var advanced: Scrub?
                // A step that fails is made again. The repair reports a cause that lasts.
                if nextStep <= .now, let reading = try? await store.advance(&scrub) {
                    // Reading takes at most 0.5 % of the time.
                    (advanced, nextStep) = (scrub, .now + min(reading * 200, Self.longestPause))
                    passes.add(scrub.passCount - passes.value)
                }
                let start = ContinuousClock.now
                await report(store) { () throws(StoreError) in try await store.repair(after: advanced) }
                // Repairs that repeat hold up writes for at most a tenth of the time.
                pause = min(start.duration(to: .now) * 9, Self.longestPause)
                do throws(StoreError) { try await tidying.tick(store) } catch {
                    failures.note("The room of deleted todos could not be freed", reason: "\(error)")
                }
                if let count = proofSteps { proofSteps = await prove(store, after: count, &pause) }
            }
        }
        do throws(StoreError) { try await parts.store?.repair(after: nil) } catch {
            failures.note("The node stops with a fault of its database: writes may be lost here", reason: "\(error)")
        }
    }

    /// Compares a saved tree with the rows, for most of a second. Returns the number of steps so far; `nil`: the
    /// tree is known to be right. A store that has read all rows at its start says so at the first step.
    private func prove(_ store: Store, after steps: Int, _ pause: inout Duration) async -> Int? {
        var steps = steps
        let end = ContinuousClock.now + .milliseconds(900)
        while ContinuousClock.now < end, !Task.isCancelled {
            let start = ContinuousClock.now
            var isProved: Bool?
            await report(store) { () throws(StoreError) in isProved = try await store.prove() }
            guard let isProved else {
                pause = min(start.duration(to: .now) * 9, Self.longestPause)
                return steps
            }
            guard !isProved else {
                if steps > 0 {
                    logger.info("The node has started from its saved hash tree, and has now checked all rows")
                }
                return nil
            }
            steps += 1
            // The proof takes at most a third of the writer's time.
            try? await Task.sleep(for: min(start.duration(to: .now) * 2, .milliseconds(100)))
        }
        return steps
    }

    /// Runs a repair, and logs its failure and its findings.
    private func report(_ store: Store, _ repair: () async throws(StoreError) -> Void) async {
        let mismatchCount = store.outsideChanges.mismatchedBuckets
        do throws(StoreError) {
            try await repair()
        } catch .overloaded, .diskHangs {
            // The next pass finds the same buckets. `DiskService` reports a disk that hangs.
        } catch {
            failures.note("The database has a fault that the node cannot repair", reason: "\(error)")
        }
        guard store.outsideChanges.mismatchedBuckets > mismatchCount else { return }
        failures.note("The scrub has found damage: check the disk", reason: "\(store.path) differs from its hash tree")
    }
}
