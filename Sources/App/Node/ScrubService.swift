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
    private let failures: FailureLog

    /// - Parameter passes: counts the passes that have ended.
    init(parts: NodeParts, tidying: Tidying, passes: AtomicCount, logger: Logger) {
        self.tidying = tidying
        self.parts = parts
        self.passes = passes
        failures = FailureLog(logger: logger)
    }

    /// Runs until told to stop.
    func run() async {
        await cancelWhenGracefulShutdown {
            var (scrub, nextStep, pause) = (Scrub(), ContinuousClock.now, Duration.zero)
            var tidying = tidying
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
                await repair(store, after: advanced)
                // Repairs that repeat hold up writes for at most a tenth of the time.
                pause = min(start.duration(to: .now) * 9, Self.longestPause)
                do throws(StoreError) { try await tidying.tick(store) } catch {
                    failures.note("The room of deleted todos could not be freed", reason: "\(error)")
                }
            }
        }
        do throws(StoreError) { try await parts.store?.repair(after: nil) } catch {
            failures.note("The node stops with a fault of its database: writes may be lost here", reason: "\(error)")
        }
    }

    private func repair(_ store: Store, after scrub: Scrub?) async {
        let mismatchCount = store.outsideChanges.mismatchedBuckets
        do throws(StoreError) {
            try await store.repair(after: scrub)
        } catch .overloaded {
            // The next pass finds the same buckets.
        } catch {
            failures.note("The database has a fault that the node cannot repair", reason: "\(error)")
        }
        guard store.outsideChanges.mismatchedBuckets > mismatchCount else { return }
        failures.note("The scrub has found damage: check the disk", reason: "\(store.path) differs from its hash tree")
    }
}
