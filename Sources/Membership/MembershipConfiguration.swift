package import Transport

/// The settings of a `MembershipEngine`. The defaults suit a local network and small clusters.
package struct MembershipConfiguration: Hashable, Sendable {
    /// Time between probes of successive members: the protocol period of SWIM §3.1.
    ///
    /// Default 0.5 s. Halving it about halves detection time and doubles probe traffic. Small clusters probe up to
    /// twice as often (`smallClusterCycle`).
    package var probeInterval: Duration = .milliseconds(500)

    /// Time for one whole probe: direct, indirect and by stream. Lifeguard multiplies it by the local health score plus
    /// one.
    ///
    /// Default 0.5 s. After `directProbeTimeout` it must leave room for an indirect round trip and for a helper's nack,
    /// which takes another `directProbeTimeout`.
    package var probeTimeout: Duration = .milliseconds(500)

    /// Time for the direct ack. After it the node asks helpers and sends a stream ping. Default 0.2 s.
    package var directProbeTimeout: Duration = .milliseconds(200)

    /// In small clusters every member is probed once in this time, in a fixed order. Default 1.25 s. A cluster is small
    /// if this takes at most twice the ordinary probe rate: up to 5 other members with the defaults.
    ///
    /// This makes the detection time certain and not just likely: every member suspects a crashed one within
    /// `smallClusterCycle + probeTimeout`, and the member is failed `minimumSuspicion` after the first suspicion.
    package var smallClusterCycle: Duration = .milliseconds(1_250)

    /// Number of helpers that are asked for an indirect probe. Default 3.
    package var indirectProbeCount = 3

    /// Multiplier of the suspicion time (memberlist's `SuspicionMult`). Default 4. This number less two is the number
    /// of confirmations that bring a suspicion down to its minimum.
    package var suspicionMultiplier = 4

    /// A suspicion without confirmations lasts this many times the minimum. Default 6.
    package var suspicionMaximumMultiplier = 6

    /// Shortest suspicion in a cluster of any size. Default 3 s. Together with the probe before it, a member that was
    /// paused for 3 s still has time to refute.
    package var minimumSuspicion: Duration = .seconds(3)

    /// The local health runs from 0 to one less than this. Default 8, so that probes wait at most 8 times as long.
    package var localHealthLimit = 8

    /// Time between push/pulls with a random member in clusters of up to 32 members. `SWIMFormulas.pushPullInterval`
    /// lengthens it for larger ones. Default 30 s.
    package var pushPullInterval: Duration = .seconds(30)

    /// Time to the first push/pull after the start. It grows with each one, up to `pushPullInterval`. Default 1 s.
    /// Nodes that start together may have missed news of each other, and need not wait for the regular push/pulls to
    /// get it. The series begins anew after a rush of joins: see `JoinRush`.
    package var firstPushPullInterval: Duration = .seconds(1)

    /// The factor between successive intervals of that series. Default 2.
    package var pushPullGrowth: Int = 2

    /// How long pings may be missing, while peers answer and do not list this node, before it counts as unreachable. Default
    /// 5 s. It must exceed `smallClusterCycle`.
    package var reachTimeout: Duration = .seconds(5)

    /// An input that comes later than this after `nextDeadline` shows that the process was paused. Default 0.25 s.
    package var pauseThreshold: Duration = .milliseconds(250)

    /// After a pause the timers wait this much longer, so that messages from the time of the pause are handled first.
    /// Default 0.1 s.
    package var pauseGrace: Duration = .milliseconds(100)

    /// Most members known at once, of any status, this node included. Default 4,096.
    package var maxMembers = 4_096

    /// Most members that are known by hearsay only and that this node has not reached yet. Default 1,024.
    package var maxUnconfirmedMembers = 1_024

    /// Most pings to unconfirmed members in each `confirmationInterval`. Default 8. Clusters of more than 32 members
    /// allow one for every four members, but only for those that a trusted source told of.
    package var confirmationsPerInterval = 8

    /// The interval of `confirmationsPerInterval`. Default 0.1 s.
    package var confirmationInterval: Duration = .milliseconds(100)

    /// An unconfirmed member is forgotten after this many unanswered pings. Default 3.
    package var confirmationAttempts = 3

    /// How long a failed member without data is listed and tried again. Default 24 h. A failed member with data is kept
    /// for ever.
    package var failedRetention: Duration = .seconds(24 * 3_600)

    /// How long a member that left is listed. Default 30 s: long enough for older news about it to die out.
    package var leftRetention: Duration = .seconds(30)

    /// Most indirect pings that are carried out for other nodes at once; further requests are dropped. Default 256.
    package var maxRelays = 256

    /// Number of members that a leaving node tells directly, besides its broadcast. Default 32.
    package var leaveFanOut = 32

    /// How seeds and failed members are tried.
    package var joining = JoinConfiguration()

    package init() {}

    /// The settings of a profile. With `wan` and up to 6 members, a crashed one is failed within 58 s.
    package init(_ profile: NetworkProfile) {
        guard profile == .wan else { return }
        (probeInterval, smallClusterCycle, reachTimeout) = (.seconds(10), .seconds(25), .seconds(30))
        (directProbeTimeout, probeTimeout) = (.seconds(1), .seconds(3))
        // Confirmations would come too late to shorten a suspicion.
        (minimumSuspicion, suspicionMultiplier) = (.seconds(30), 2)
        (pushPullInterval, pushPullGrowth) = (.seconds(600), 16)
        (joining.maxSeedBackOff, joining.maxMemberBackOff) = (.seconds(10), .seconds(10))
        joining.restartTimeout = .seconds(2)
    }

    /// All invalid settings. Empty if the engine can run with this configuration.
    package func validate() -> [Fault] {
        var faults: [Fault] = []
        func require(_ holds: Bool, _ key: String, _ reason: String) {
            if !holds { faults.append(Fault(key: key, reason: reason)) }
        }
        let hour = Duration.seconds(3_600)
        require(probeInterval >= .milliseconds(10) && probeInterval <= hour, "probe_interval", "must be 0.01 s to 1 h")
        require(directProbeTimeout > .zero, "direct_probe_timeout", "must be above 0")
        require(
            probeTimeout >= directProbeTimeout * 2 && probeTimeout <= hour, "probe_timeout",
            "must be at least twice direct_probe_timeout, for the indirect round, and at most 1 h")
        require(smallClusterCycle > .zero, "small_cluster_cycle", "must be above 0")
        require((0...16).contains(indirectProbeCount), "indirect_probe_count", "must be 0 to 16")
        require((1...64).contains(suspicionMultiplier), "suspicion_multiplier", "must be 1 to 64")
        require((1...64).contains(suspicionMaximumMultiplier), "suspicion_maximum_multiplier", "must be 1 to 64")
        require(
            minimumSuspicion >= probeTimeout && minimumSuspicion <= hour, "minimum_suspicion",
            "must be at least probe_timeout and at most 1 h")
        require((1...64).contains(localHealthLimit), "local_health_limit", "must be 1 to 64")
        require(pushPullInterval >= .milliseconds(100), "push_pull_interval", "must be at least 0.1 s")
        require(
            firstPushPullInterval >= .milliseconds(100) && firstPushPullInterval <= pushPullInterval,
            "first_push_pull_interval", "must be at least 0.1 s and at most push_pull_interval")
        require((2...64).contains(pushPullGrowth), "push_pull_growth", "must be 2 to 64")
        require(reachTimeout > .zero, "reach_timeout", "must be above 0")
        require(pauseThreshold > .zero, "pause_threshold", "must be above 0")
        require(
            pauseGrace >= .zero && pauseGrace < pauseThreshold, "pause_grace",
            "must be below pause_threshold, or timers would never fire on a machine that is always late")
        require((2...1_000_000).contains(maxMembers), "max_members", "must be 2 to 1000000")
        require(
            maxUnconfirmedMembers >= 1 && maxUnconfirmedMembers <= maxMembers, "max_unconfirmed_members",
            "must be 1 to max_members")
        require((1...1_000).contains(confirmationsPerInterval), "confirmations_per_interval", "must be 1 to 1000")
        require(confirmationInterval >= .milliseconds(1), "confirmation_interval", "must be at least 0.001 s")
        require((1...100).contains(confirmationAttempts), "confirmation_attempts", "must be 1 to 100")
        require(failedRetention > .zero, "failed_retention", "must be above 0")
        require(leftRetention > .zero, "left_retention", "must be above 0")
        require((1...65_536).contains(maxRelays), "max_relays", "must be 1 to 65536")
        require((0...1_024).contains(leaveFanOut), "leave_fan_out", "must be 0 to 1024")
        joining.validate(require)
        return faults
    }

    /// One invalid setting.
    package struct Fault: Hashable, Sendable, CustomStringConvertible {
        /// The setting's name, such as `probe_interval`.
        package var key: String
        /// The rule that the setting breaks, such as `must be above 0`.
        package var reason: String

        /// The form `key: reason`.
        package var description: String { "\(key): \(reason)" }
    }
}

/// How `SeedJoiner` tries seeds, members of earlier runs, and failed members.
package struct JoinConfiguration: Hashable, Sendable {
    /// A rule that the simulator can switch off. Its `Mechanism` of the same name describes it.
    package enum Switch: String, Sendable {
        case joinRush, startHold, lostName, belonging, callBack, evictedCallBack
        case silentSeeds, foundingDelay, foundingRest, foundingHold
    }

    /// Empty outside of the simulator.
    package var disabled: Set<Switch> = []
    /// Longest wait for an answer at the start. After it the node starts alone. Default 10 s.
    package var joinTimeout: Duration = .seconds(10)
    /// A shorter wait for a node with data that gets no answer; `nil`: it waits as long as others.
    package var restartTimeout: Duration?
    /// Set by the operator: if all other nodes refuse connections, this node starts as the first of its cluster.
    package var isBootstrap = false
    /// A node with data opens once all its seeds have refused connections for this long. Default 0.5 s.
    package var refusalPeriod: Duration = .milliseconds(500)
    /// How long such a node also waits for unconfirmed members that it is still pinging. Default 2 s, which is about
    /// the time until a silent one is forgotten.
    package var hearsayPeriod: Duration = .seconds(2)
    /// Wait after the first failed try. Each further failure doubles it. Default 0.1 s.
    package var firstBackOff: Duration = .milliseconds(100)
    /// Longest wait between tries until the start is decided. Default 1 s, since the start waits for the answers.
    package var maxStartBackOff: Duration = .seconds(1)
    /// Longest wait between tries of a seed after the start, unless `maxRetriesPerSecond` lengthens it. Default 2 s.
    package var maxSeedBackOff: Duration = .seconds(2)
    /// The same for a failed member. Default 2 s. Even if a dial is under way and fails, a cluster that was cut is
    /// whole again within 4 s.
    package var maxMemberBackOff: Duration = .seconds(2)
    /// Most tries per second that begin after the start, for all seeds and members together. A seed with several
    /// addresses counts once. Default 8.
    ///
    /// It also limits the tries that one failed member gets from all living members together. So from 16 living members
    /// on the back-offs above grow with the number of members, up to `slowBackOff`.
    package var maxRetriesPerSecond = 8
    /// Longest wait between tries of a member that is missing for more than `longFailed`. In large clusters it applies
    /// to all members and seeds. Default 30 s.
    package var slowBackOff: Duration = .seconds(30)
    /// A member that is missing for longer is tried every `slowBackOff`. Default 1 h.
    package var longFailed: Duration = .seconds(3_600)
    /// Wait before the next try of a seed that answered although no member lives at its address, or that leads back to
    /// this node. Default 10 s.
    package var settledSeedBackOff: Duration = .seconds(10)
    /// A try without a reported result counts as unanswered after this time. Default 30 s.
    package var attemptLimit: Duration = .seconds(30)
    /// Most seeds; more are ignored. Default 256.
    package var maxSeeds = 256
    /// Most addresses of one seed that are tried. Default 16.
    package var maxAddressesPerSeed = 16
    /// Tries under way at once. Default 16.
    package var maxAttemptsAtOnce = 16

    package init() {}

    /// Time between the beginnings of two tries after the start.
    var retryDistance: Duration { .seconds(1) / maxRetriesPerSecond }

    fileprivate func validate(_ require: (_ holds: Bool, _ key: String, _ reason: String) -> Void) {
        require(joinTimeout >= .zero, "join_timeout", "must not be negative")
        require(refusalPeriod >= .zero, "refusal_period", "must not be negative")
        require(hearsayPeriod >= .zero, "hearsay_period", "must not be negative")
        require(firstBackOff >= .milliseconds(1), "first_back_off", "must be at least 0.001 s")
        require(maxStartBackOff >= firstBackOff, "max_start_back_off", "must be at least first_back_off")
        require(maxSeedBackOff >= firstBackOff, "max_seed_back_off", "must be at least first_back_off")
        require(maxMemberBackOff >= firstBackOff, "max_member_back_off", "must be at least first_back_off")
        require((1...1_000).contains(maxRetriesPerSecond), "max_retries_per_second", "must be 1 to 1000")
        require(
            slowBackOff >= max(maxSeedBackOff, maxMemberBackOff), "slow_back_off",
            "must be at least max_seed_back_off and max_member_back_off")
        require(longFailed > .zero, "long_failed", "must be above 0")
        require(settledSeedBackOff >= firstBackOff, "settled_seed_back_off", "must be at least first_back_off")
        require(attemptLimit > .zero, "attempt_limit", "must be above 0")
        require((1...4_096).contains(maxSeeds), "max_seeds", "must be 1 to 4096")
        require((1...256).contains(maxAddressesPerSeed), "max_addresses_per_seed", "must be 1 to 256")
        require((1...256).contains(maxAttemptsAtOnce), "max_attempts_at_once", "must be 1 to 256")
    }
}
