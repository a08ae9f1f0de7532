package import Transport

/// Pings members that are known by hearsay, to confirm that they exist. These pings have limits of their own, apart
/// from ordinary probing, and their results change neither local health nor any formula. So a flood of invented names
/// costs this node at most `confirmationsPerInterval` pings per `confirmationInterval` and `maxUnconfirmedMembers`
/// records. In large clusters the members that a trusted source told of get more: one ping for every four members.
extension MembershipEngine {
    /// Adds an unknown member to the table. Returns `nil` if there is no room.
    mutating func admit(
        _ alive: AliveBody, _ versions: ProtocolVersions, isVouched: Bool, isNews: Bool = true
    ) -> Int? {
        guard makeRoom(isVouched: isVouched) else {
            stats.refusedMembers += 1
            return nil
        }
        var record = MemberRecord(alive, versions: versions, at: clock.time)
        record.isNews = isNews
        let slot = table.insert(record, in: isVouched ? .vouched : .plain, using: &generator)
        emit(.memberHeard(table[slot].member))
        return slot
    }

    /// Pings waiting members as far as the rate allows, and sets a timer for the rest.
    mutating func confirmWaiting() {
        guard !isLeaving, table.hasWaiting else { return }
        lane.enter(clock.time, clusterSize: clusterSize)
        while lane.hasPings, let slot = table.waiting(using: &generator) {
            guard lane.takePing(isPlain: table[slot].list == .plain) else { break }
            startConfirming(slot)
        }
        if table.hasWaiting, let instant = lane.takeTimer() { clock.add(.confirmation, at: instant) }
    }

    private mutating func startConfirming(_ slot: Int) {
        var timeout = configuration.probeTimeout
        if table[slot].list == .vouched {
            timeout = rush.firstPingTimeout(timeout, waitingCount: table[.checking].count, at: clock.time)
        }
        table.move(slot, to: .checking, using: &generator)
        let record = table[slot]
        let deadline = clock.time + timeout
        let sequence = prober.begin(Probe(of: record, stage: .confirming, at: clock.time, deadline: deadline))
        clock.add(.probeStage(sequence), at: deadline)
        stats.confirmingPings += 1
        perform(.send(.ping(ping(record.name, sequence)), to: record.address))
    }

    mutating func confirmationFailed(_ name: String) {
        guard let slot = table.slot(named: name), table[slot].list == .checking else { return }
        table[slot].unansweredPings += 1
        if table[slot].unansweredPings >= configuration.confirmationAttempts {
            if table[slot].hasDialled {
                dialOuts.failed(name, lasted: .zero, at: clock.time)
                emit(.joinerUnreached(table[slot].member))
            }
            if table[slot].isListed {
                linkWatch.noteOutsider(table[slot].address, .throughOthers, name: name, at: clock.time)
            }
            forget(slot)
        } else {
            // It has had its turn, so it now waits behind all vouched members.
            table.move(slot, to: .plain, using: &generator)
            confirmWaiting()
        }
    }

    /// Marks a member as confirmed, because it has answered. From now on it is probed and passed on to other members.
    /// This happens only now, so that invented members do not spread.
    mutating func confirm(_ slot: Int) {
        guard !table[slot].isConfirmed else { return }
        let now = clock.time
        dialOuts.forget(table[slot].name)
        table[slot].isConfirmed = true
        table[slot].lastSeen = now
        table[slot].statusChangedAt = now
        table[slot].cameAt = now
        table.move(slot, to: .live, using: &generator)
        if uses(.joinRush) { rush.noteJoin(knownCount: table.count, liveCount: table.liveCount, at: now) }
        noteCluster(of: slot)
        if table[slot].tags.usesSerf { serf.isInUse = true }
        joiner.memberSettled(table[slot].name, nodeID: table[slot].nodeID, address: table[slot].address)
        replaceOthers(by: slot)
        emit(.memberJoined(table[slot].member))
        if table[slot].isNews { perform(.broadcast(.alive(table[slot].alive), about: table[slot].name)) }
        // The rest of an agent's list may name nodes with data.
        if table[slot].nodeID != nil { takeStartDecision() }
    }

    /// Handles older entries with the address or the node id of a member that has just answered. An entry with the same
    /// address is forgotten: the node was renamed, or another node has its place. A failed entry with the same node id
    /// is forgotten too: the node was renamed and has moved. A living entry with the same node id may be a copy, which
    /// shows when it answers again.
    private mutating func replaceOthers(by slot: Int) {
        let new = table[slot]
        let others = (table[.live] + table[.retired]).filter { other in
            guard other != slot, table[other].status != .left else { return false }
            return table[other].address == new.address || isOneNode(table[other], new)
        }
        for other in others.sorted(by: { table[$0].name < table[$1].name }) {
            if table[other].address == new.address || !table[other].status.isLiving {
                forget(other)
            } else {
                table[other].replacedAt = clock.time
            }
        }
    }

    private func isOneNode(_ one: MemberRecord, _ other: MemberRecord) -> Bool {
        one.nodeID != nil && one.nodeID == other.nodeID
    }

    /// Whether a living member has the address or the node id of this failed one.
    func isThereUnderAnotherName(_ slot: Int) -> Bool {
        table[.live].contains { table[$0].address == table[slot].address || isOneNode(table[$0], table[slot]) }
    }

    /// Forgets the failed members, and those of earlier runs, that are gone for good. This node no longer looks for them.
    package mutating func forgetAbsent(at now: EngineInstant, where isGone: (NodeID) -> Bool) -> [Effect] {
        enter(now)
        let failed = table[.retired].filter { table[$0].status == .failed && table[$0].nodeID.map(isGone) == true }
        prober.noteEvicted(failed.map { table[$0].address })
        for slot in failed.sorted(by: { table[$0].name < table[$1].name }) {
            let name = table[slot].name
            forget(slot)
            if serf.isInUse { forceLeave(name, prunes: false) }
        }
        for member in joiner.missedMembers where member.nodeID.map(isGone) == true { joiner.memberSettled(member.name) }
        return takeEffects()
    }

    /// Removes a member from the table.
    mutating func forget(_ slot: Int) {
        let record = table.remove(slot)
        suspicions[record.name] = nil
        vivaldi.forget(record.name)
        if record.status == .left { linkWatch.noteForgotten(record.name, at: record.address) }
        if record.isConfirmed { joiner.memberSettled(record.name) }
        emit(.memberForgotten(record.member))
    }

    /// Makes room for one more member. Unconfirmed members go first, then the one that failed or left longest ago.
    /// Returns `false` if there is no room.
    private mutating func makeRoom(isVouched: Bool) -> Bool {
        if table.unconfirmedCount >= configuration.maxUnconfirmedMembers {
            guard evictUnconfirmed(isVouched: isVouched) else { return false }
        }
        while table.count + 1 >= configuration.maxMembers {
            if table.unconfirmedCount > 0 {
                guard evictUnconfirmed(isVouched: isVouched) else { return false }
            } else if let oldest = table[.retired].min(by: {
                (table[$0].statusChangedAt, table[$0].name) < (table[$1].statusChangedAt, table[$1].name)
            }) {
                forget(oldest)
            } else {
                return false
            }
        }
        return true
    }

    /// Evicts a random unconfirmed member, so that an attacker cannot predict which. Hearsay from an unknown peer never
    /// evicts a vouched member. Members with a ping under way stay.
    private mutating func evictUnconfirmed(isVouched: Bool) -> Bool {
        var victim = table[.plain].randomElement(using: &generator)
        if victim == nil && isVouched { victim = table[.vouched].randomElement(using: &generator) }
        guard let victim else { return false }
        forget(victim)
        return true
    }

    /// Forgets members that failed or left long enough ago. A failed replica stays: it may hold data that no other node
    /// has, and no other node may find it again. Only its own farewell, an eviction, or a member that takes its name
    /// removes it.
    mutating func sweep() {
        clock.add(.sweep, in: Self.sweepInterval)
        sweepSerf()
        dialOuts.sweep(at: clock.time)
        let expired = table[.retired].filter { slot in
            let record = table[slot]
            guard record.status == .left || !record.isReplica else { return false }
            let retention = record.status == .left ? configuration.leftRetention : configuration.failedRetention
            return clock.time - record.statusChangedAt >= retention
        }
        for slot in expired.sorted(by: { table[$0].name < table[$1].name }) { forget(slot) }
    }
}
