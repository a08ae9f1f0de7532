internal import Transport

/// Messages in one direction through a transport: from `send` or `broadcast` here to `arrivals` there.
extension Cluster {
    /// Number of messages sent between two checks of the clock.
    private static let batch = 64
    private static let drainLimit: Duration = .seconds(10)

    /// The messages that one receiver received.
    private struct Tally: Sendable {
        var numbers = NumberSet()
        /// Seconds from the start to the last new message.
        var lastArrival = 0.0
        /// One more than the highest number.
        var reach: Int = 0
    }

    /// `run` marks the messages of this flow, to tell them from those of earlier flows in the same cluster; not 0.
    ///
    /// A flow to another host goes on after a loss. Waiting for `patience` would measure that wait, and not the link.
    func flow(_ request: FlowRequest, run: UInt32, patience: Duration = .milliseconds(100)) async throws -> FlowResult {
        let targets = request.mode == .unicast ? Array(receivers.prefix(1)) : receivers
        let window = FlowWindow(size: request.window, receivers: targets.count, patience: patience)
        let detectsLosses: Bool = isRemote
        let before = ResourceUse.now
        let watch = Stopwatch()
        let counting = targets.enumerated().map { index, target in
            Task { await Self.count(target, index, run, window, watch, detectsLosses: detectsLosses) }
        }
        let ticker = Task {
            while !Task.isCancelled {
                try await Task.sleep(for: .milliseconds(50))
                window.forgiveLosses()
                if detectsLosses { window.probe() }
            }
        }
        defer {
            ticker.cancel()
            for task in counting { task.cancel() }
        }
        let limit = Duration.seconds(request.seconds) + Self.drainLimit
        let handed = try await within(limit, "a flow of \(request.payloadBytes) bytes") { [self] in
            let handed = await hand(request, run, window, watch)
            try await Self.drain(window, targets)
            return handed
        }
        let use = ResourceUse.now - before
        var tallies: [Tally] = []
        for task in counting {
            task.cancel()
            tallies.append(await task.value)
        }
        // A throttled link may pass a first burst and then nothing, so the last arrival can be early.
        let lastArrival: Double = tallies.map(\.lastArrival).max() ?? 0
        return FlowResult(
            seconds: max(lastArrival, request.seconds), handed: handed,
            gotByAll: NumberSet.commonCount(tallies.map(\.numbers)),
            total: tallies.reduce(0) { $0 + $1.numbers.count }, use: use)
    }

    private func hand(_ request: FlowRequest, _ run: UInt32, _ window: FlowWindow, _ watch: Stopwatch) async -> Int {
        var handed = 0
        while watch.seconds < request.seconds, !Task.isCancelled {
            var room = await window.room()
            while room > 0, watch.seconds < request.seconds {
                let count = min(room, Self.batch)
                window.noteHanded(count)
                for number in handed..<(handed + count) {
                    let message = Message.make(run: run, number: UInt32(number), bytes: request.payloadBytes)
                    switch request.mode {
                    case .unicast: sender.send(message, on: Self.channel, to: target)
                    case .broadcast: sender.broadcast(message, on: Self.channel, options: BroadcastOptions())
                    }
                }
                handed += count
                room -= count
            }
        }
        return handed
    }

    private static func drain(_ window: FlowWindow, _ targets: [any Transport]) async throws {
        // A message in a receiver's queue is not lost, however long the receiver waits for a processor.
        var hasQueued: Bool { targets.contains { $0.arrivals(on: channel).waiting.count > 0 } }
        while !window.isComplete, window.silence < window.patience || hasQueued {
            try await Task.sleep(for: .milliseconds(2))
        }
    }

    private static func count(
        _ receiver: any Transport, _ index: Int, _ run: UInt32, _ window: FlowWindow, _ watch: Stopwatch,
        detectsLosses: Bool
    ) async -> Tally {
        var tally = Tally()
        while let batch = await receiver.arrivals(on: channel).next() {
            let before = tally.numbers.count
            for arrival in batch {
                guard let number = Message.number(arrival.message, run: run) else { continue }
                tally.numbers.insert(number)
                tally.reach = max(tally.reach, number + 1)
            }
            guard tally.numbers.count > before else { continue }
            tally.lastArrival = watch.seconds
            let lost: Int? = detectsLosses ? tally.reach - tally.numbers.count : nil
            window.note(receiver: index, count: tally.numbers.count, lost: lost)
        }
        return tally
    }
}
