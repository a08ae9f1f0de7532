internal import Transport

/// Gray failure: some nodes are paused again and again. The study counts which members are declared failed, and
/// measures how soon the paused ones are seen alive again. It is the experiment of the Lifeguard paper
/// (arXiv:1707.00788, section V).
package enum PauseStudy {
    /// Verdicts are counted by observer: a member that all others declare failed counts once for each of them.
    package struct Finding: Sendable {
        /// Pauses that were injected.
        package var pauses: Int
        /// Verdicts of members as suspected.
        package var suspicions: Int
        /// Verdicts of members as failed that were never paused.
        package var healthyVerdicts: Int
        /// Verdicts of members as failed that had been paused.
        package var pausedVerdicts: Int
        /// The longest time until an observer saw a member alive again, from the end of the pause, or from the verdict
        /// if that came later.
        package var slowestReturn: Duration
        /// Running members that an observer still saw as failed 10 s after the last pause, counted by observer.
        package var lasting: Int
    }

    /// Runs the experiment for `time`, with the pauses of `options.faults`. The same arguments give the same finding.
    package static func finding(_ options: WorldOptions, seed: UInt64, time: Duration) -> Finding {
        let world = World(options, seed: seed)
        for index in world.nodes.indices { world.perform(in: .milliseconds(5 * index)) { $0.start(index) } }
        let limit = EngineInstant.zero + .seconds(120)
        while world.now < limit, !world.isWhole { world.run(until: world.now + .milliseconds(250)) }
        let before = world.stats
        let end = world.now + time
        Chaos(faults: options.faults, end: end).begin(in: world)
        world.run(until: end + options.faults.pauseTime.upperBound + .seconds(10))
        let stats = world.stats
        let healthy = stats.healthyFailures - before.healthyFailures
        return Finding(
            pauses: stats.faults - before.faults, suspicions: stats.suspicions - before.suspicions,
            healthyVerdicts: healthy, pausedVerdicts: stats.failures - before.failures - healthy,
            slowestReturn: stats.slowestReturn, lasting: world.failedViews.count)
    }
}
