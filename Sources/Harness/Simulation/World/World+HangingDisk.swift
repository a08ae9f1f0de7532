internal import ACSReplicatedData
internal import ACSStore
internal import Transport

/// Disks whose commits do not return for a while, and what clients are promised meanwhile.
extension World {
    /// A write is answered within this time: it may wait behind one commit that hangs too briefly to be given up, and
    /// then in its own.
    private static let longestAnswer: Duration = .seconds(11)
    /// A restarted node continues from the bound of its clock, which is ahead of all stamps by up to this time.
    private static let boundLeadMilliseconds = HybridClock.reservationMilliseconds + 100

    /// No commit of this node ends within `time`.
    func hangDisk(of index: Int, for time: Duration) {
        let node = nodes[index]
        say("the disk of \(node.name) hangs for \(time.inSeconds) s")
        node.disk.hangsUntil = max(node.disk.hangsUntil, now + time)
        node.disk.slowUntil = max(node.disk.slowUntil, node.disk.hangsUntil)
    }

    /// The commit under way hangs. The service looks at its writer once a second, and fails what waits for it.
    func watchDisk(of node: SimulatedNode) {
        guard now >= node.disk.nextLook, !options.without.contains(.diskWatch) else { return }
        node.disk.nextLook = now + StallWatch.interval
        let epoch = node.epoch
        for result in node.replica.watchDisk() where node.epoch == epoch { answer(result, on: node.index) }
        takeChanges(node.index)
        settle(node.index)
    }

    /// See `ClientLedger.Span.horizon`. Damage may have changed the bound of the clock.
    func horizon(on node: SimulatedNode) -> Int64? {
        guard !node.disk.isDamaged else { return nil }
        let isPastBound = !options.faults.touchClocks && node.hasRun(since: ago(.seconds(5)))
        return ledger.latestMilliseconds + (isPastBound ? 0 : Self.boundLeadMilliseconds)
    }

    /// A client has its answer now, whether the write has succeeded or not.
    func checkAnswerTime(of write: ClientWrite, on node: SimulatedNode) {
        guard now - write.askedAt > Self.longestAnswer, node.hasBeenWell(since: write.askedAt) else { return }
        violate(.hangingDisk, "\(node.name) answers a write of \(write.askedAt) only now")
    }
}
