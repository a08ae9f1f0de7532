internal import ACSReplicatedData
internal import Transport

/// The rules that give a node its one time. See DESIGN.md, "Time".
struct NodeTime: Sendable {
    /// The longest time for which a node believes to have been off, unless a peer confirms it.
    static let plausibleMilliseconds: Int64 = 10 * 86_400_000
    /// The file learns the time at least so often.
    static let savingMilliseconds: Int64 = 600_000
    /// A clock that shows no more than this after the saved time may have stood still while the machine was off.
    private static let resumedMilliseconds: Int64 = savingMilliseconds + 300_000
    /// A time server sets such a clock within this time after the start.
    static let settingMilliseconds: Int64 = 3_600_000
    /// A time source overrules no smaller lead, which a link that is full from the start may feign.
    private static let overruledLeadMilliseconds: Int64 = 120_000
    /// A leap that has lasted so long is confirmed.
    private static let probationMilliseconds: Int64 = 86_400_000
    private static let skew: Int64 = WallReading.allowedSkewMilliseconds

    let isNewFile: Bool
    private(set) var clock: MachineClock
    private(set) var line: Timeline
    /// The epoch of the time that has certainly come. It is never later than that of `line`.
    private(set) var confirmedEpoch: Int64
    private(set) var isConfirmed: Bool
    /// See `SavedTime`.
    private(set) var agreed: Int64
    private(set) var probation: Int64 = 0
    private(set) var sources: TimeSources
    /// A peer that is ahead of this node's resumed time. Either may be right. The file does not name it.
    private var later: (node: NodeID?, epoch: Int64)?
    /// Whether the node heeds the later time of a peer. Only the simulator switches that off.
    private let heedsLater: Bool
    /// The latest epoch that this process has confirmed.
    private var peakEpoch: Int64?
    private var judgedAt: EngineInstant

    /// `stamps`: the durable bound of the node's stamps, which is saved more often than the time.
    init(_ saved: SavedTime, stamps: HybridTime, clockMilliseconds: Int64, heedsLater: Bool, at now: EngineInstant) {
        self.heedsLater = heedsLater
        let stamped: Int64 = stamps.milliseconds - HybridClock.reservationMilliseconds
        let isStampConfirmed: Bool = saved.isConfirmed && stamped - saved.confirmed <= Self.resumedMilliseconds
        let last: Int64 = max(saved.confirmed, isStampConfirmed ? stamped : 0, MachineClock.earliestMilliseconds)
        let downtime: Int64 = MachineClock.clamped(clockMilliseconds) - last
        let isResumed: Bool = downtime <= Self.resumedMilliseconds
        clock = MachineClock(clockMilliseconds, isTrusted: !(saved.wasClockWrong && isResumed), at: now)
        confirmedEpoch = last - now.wholeMilliseconds
        agreed = saved.agreed
        judgedAt = now
        isNewFile = saved.confirmed == 0 && stamps == .zero
        sources = isNewFile ? .seniors : saved.timeline == 0 ? .none : .timeline(saved.timeline, agreed: saved.agreed)
        // Stamps follow those of peers, which may be ahead by the skew.
        let isBehind: Bool = downtime < -2 * Self.skew
        line = Timeline(epoch: isBehind ? confirmedEpoch : clock.epoch, isResumed: isResumed, at: now)
        if saved.lead > 0, isResumed || saved.slowUntil == 0 { later = (nil, line.epoch + saved.lead) }
        isConfirmed = false
        if !isBehind, isPlausible(clock.epoch, at: now) {
            confirm()
        } else {
            clock.noteWrong()
            probation = saved.probation
        }
    }

    var usesClock: Bool { line.source == nil && abs(line.epoch - clock.epoch) <= Self.skew }

    /// How far ahead of the node's time its expiries count: see DESIGN.md, "Slow expiries".
    var lead: Int64 { later.map { $0.epoch - line.epoch } ?? 0 }

    /// `peers`: those that are heard now. `replicaCount`: the other replicas, heard or not.
    mutating func advance(_ clockMilliseconds: Int64, peers: [PeerClock], replicaCount: Int, at now: EngineInstant) {
        let isAlone: Bool = replicaCount == 0
        if clock.note(clockMilliseconds, at: now) {
            // A step before the first confirmed time counts as a start, so a time source still overrules it.
            if peakEpoch != nil { sources = .none }
            line.source = nil
        }
        if let source = overrulingSource(among: peers, at: now) {
            clock.noteWrong()
            follow(source, at: now)
            sources = .timeline(source.claim.timeline, agreed: line.epoch + now.wholeMilliseconds)
        } else if clock.isTrusted || isClockProved(by: peers, isAlone: isAlone, at: now) {
            clock.trust()
            takeClock(at: now)
            confirm()
        } else if let source = bestSource(among: peers, at: now) {
            follow(source, at: now)
        } else if line.source == nil || hasSteppedAlike(peers, at: now) {
            guess(at: now)
        }
        // A member without peers may be cut off from the nodes that would refute its leap.
        if line.epoch > confirmedEpoch, isAlone || !peers.isEmpty,
            !peers.contains(where: { $0.claim.isConfirmed && $0.isEarlier(than: line.epoch) })
        {
            probation += now.wholeMilliseconds - judgedAt.wholeMilliseconds
        }
        if probation >= Self.probationMilliseconds {
            if usesClock { clock.trust() }
            confirm()
        }
        judgedAt = now
        if isConfirmed { join(peers, at: now) }
        findLaterPeer(among: peers, hearsAll: peers.count >= replicaCount, at: now)
    }

    // MARK: Evidence

    /// Whether the node may have been off until that time. One that has never had a time believes the first one.
    private func isPlausible(_ epoch: Int64, at now: EngineInstant) -> Bool {
        epoch - confirmedEpoch <= Self.plausibleMilliseconds
            || confirmedEpoch + now.wholeMilliseconds < MachineClock.earliestMilliseconds + 365 * 86_400_000
    }

    /// Clocks are often slow together, and seldom fast. So going back takes more than going forward.
    private func mayGoBack(to peer: PeerClock, notBehind time: Int64, at now: EngineInstant) -> Bool {
        peer.isSettled && !peer.claim.isResumed && !peer.isEarlier(than: time - now.wholeMilliseconds)
    }

    private mutating func overrulingSource(among peers: [PeerClock], at now: EngineInstant) -> PeerClock? {
        if case .none = sources { return nil }
        let present: [PeerClock] = peers.filter { sources.include($0, beside: line, at: now) }
        if present.contains(where: { $0.agrees(with: clock.epoch) }) {
            sources = .none
            return nil
        }
        return present.first { peer in
            let drift: Int64 = sources.drift(of: peer.epoch, at: now)
            return peer.isLater(than: clock.epoch + drift)
                || (peer.epoch < clock.epoch - drift - Self.overruledLeadMilliseconds
                    && mayGoBack(to: peer, notBehind: sources.agreed, at: now))
        }
    }

    /// Whether a clock that the node doubts is right after all.
    private func isClockProved(by peers: [PeerClock], isAlone: Bool, at now: EngineInstant) -> Bool {
        guard clock.isPossible(at: now) else { return false }
        let lead: Int64 = clock.epoch - confirmedEpoch
        let isPlausible: Bool = isPlausible(clock.epoch, at: now)
        if clock.hasStepped {
            // A clock that was wrong or resumed at the start is being set, which is as good as a start.
            let isFresh: Bool = isAlone && line.isResumed && line.age(at: now) < Self.settingMilliseconds
            if peakEpoch == nil || isFresh, lead >= 0, isPlausible { return true }
            // An earlier time destroys nothing.
            if isAlone, clock.epoch <= (peakEpoch ?? confirmedEpoch) + Self.skew { return true }
            if isPlausible, hasSteppedAlike(peers, at: now) { return true }
        }
        return peers.contains { peer in
            guard peer.claim.isConfirmed, peer.claim.isShared || peer.usesClock else { return false }
            if clock.hasStepped { return isSet(to: peer.epoch) }
            return peer.agrees(with: clock.epoch) && clock.epoch + now.wholeMilliseconds >= agreed - Self.skew
                && (!peer.claim.isResumed || lead > Self.resumedMilliseconds)
        }
    }

    /// Whether this clock has stepped to where that of a peer is.
    private func hasSteppedAlike(_ peers: [PeerClock], at now: EngineInstant) -> Bool {
        clock.hasStepped && clock.isPossible(at: now) && peers.contains { isSet(to: $0.clockEpoch) }
    }

    /// The tolerance is less than the least step, or a clock that stands still would prove itself again and again.
    private func isSet(to epoch: Int64) -> Bool { abs(epoch - clock.epoch) <= Self.skew / 2 }

    /// The peer whose time a node takes that doubts its clock.
    private func bestSource(among peers: [PeerClock], at now: EngineInstant) -> PeerClock? {
        let own: Int64 = line.source == nil ? max(clock.epoch, confirmedEpoch) : line.epoch
        // A confirmed time that is not resumed needs no clock to go on. One peer that is ahead must not lead it.
        let isFirm: Bool = isConfirmed && !line.isResumed
        // A clock that somebody has set is better than any saved time.
        let wantsSavedTime: Bool = heedsLater && !isFirm && !(clock.hasStepped && clock.isPossible(at: now))
        func isCandidate(_ peer: PeerClock) -> Bool {
            guard peer.claim.isConfirmed else {
                // Such a peer goes on from its saved time, which had come. Any other unconfirmed time is a guess.
                return wantsSavedTime && peer.claim.isResumed && peer.isLater(than: own)
                    && isPlausible(peer.epoch, at: now)
            }
            if peer.isLater(than: own) {
                return !isFirm || peer.node == line.source || (peer.claim.isShared && !peer.claim.isResumed)
            }
            let hasJustLeapt: Bool = clock.hasStepped && line.source == nil && own - peer.epoch > Self.skew
            guard peer.isEarlier(than: own) || hasJustLeapt else { return line.source != nil || own > clock.epoch }
            return peer.node == line.source
                ? peer.isSettled : peer.claim.isTrusted && mayGoBack(to: peer, notBehind: agreed, at: now)
        }
        func rank(_ peer: PeerClock) -> (Int, Int64) {
            let claim: ClockClaim = peer.claim
            // Of resumed times that no trusted clock shows, the latest is the best.
            let merits: [Bool] = [
                claim.isShared || isPlausible(peer.epoch, at: now), !claim.isResumed,
                claim.isShared && (claim.isTrusted || !claim.isResumed), claim.isTrusted,
            ]
            return (merits.reduce(0) { $0 * 2 + ($1 ? 1 : 0) }, peer.epoch)
        }
        return peers.filter(isCandidate).max { rank($0) < rank($1) }
    }

    // MARK: Changes

    private mutating func confirm() {
        confirmedEpoch = line.epoch
        peakEpoch = max(peakEpoch ?? line.epoch, line.epoch)
        isConfirmed = true
        probation = 0
    }

    /// Begins a timeline that nothing confirms yet.
    private mutating func step(to epoch: Int64, at now: EngineInstant) {
        // A clock without a battery is set each morning, which must not begin the probation anew.
        if epoch < line.epoch || (line.epoch > confirmedEpoch && epoch - line.epoch > Self.plausibleMilliseconds) {
            probation = 0
        }
        line = Timeline(epoch: epoch, at: now)
        confirmedEpoch = min(confirmedEpoch, epoch)
        isConfirmed = false
    }

    private mutating func takeClock(at now: EngineInstant) {
        if abs(clock.epoch - line.epoch) > Self.skew { step(to: clock.epoch, at: now) }
        line.epoch = clock.epoch
        line.source = nil
        confirmedEpoch = isConfirmed ? line.epoch : min(confirmedEpoch, line.epoch)
    }

    /// A resumed clock may be slow, or a right one after a quick restart, so no peer moves it. The node only remembers the
    /// latest time that it has heard of, since that peer may be away when a record is written, and back when it is read.
    private mutating func findLaterPeer(among peers: [PeerClock], hearsAll: Bool, at now: EngineInstant) {
        // A slow clock does not look resumed if its machine has run on without the node.
        let isStillBehind: Bool = later != nil && !line.isShared && usesClock && !clock.hasStepped
        guard line.isResumed || isStillBehind, heedsLater else { return later = nil }
        // An unconfirmed time is a guess, unless it goes on from a saved one.
        var known: [(node: NodeID?, epoch: Int64)] =
            peers.filter { $0.claim.isConfirmed || $0.claim.isResumed }.map { ($0.node, $0.epoch) }
        if let later, !hearsAll, !peers.contains(where: { $0.node == later.node }) { known.append(later) }
        known.removeAll { $0.epoch - line.epoch <= Self.skew || !isPlausible($0.epoch, at: now) }
        later = known.max { $0.epoch < $1.epoch }
    }

    /// Without other evidence the clock counts, but not behind the confirmed time.
    private mutating func guess(at now: EngineInstant) {
        if clock.epoch >= confirmedEpoch - Self.skew {
            takeClock(at: now)
            if clock.hasStepped, clock.epoch <= confirmedEpoch + Self.skew { confirm() }
        } else if line.epoch > confirmedEpoch {
            step(to: confirmedEpoch, at: now)
        }
    }

    private mutating func follow(_ peer: PeerClock, at now: EngineInstant) {
        let isCredible: Bool = peer.claim.isConfirmed && (peer.claim.isShared || isPlausible(peer.epoch, at: now))
        if !peer.agrees(with: line.epoch) { step(to: peer.epoch, at: now) }
        // Two nodes that follow each other must not add up their rounding.
        if peer.epoch - line.epoch > 100 { line.epoch = peer.epoch }
        if peer.claim.timeline > 0 { line.id = peer.claim.timeline }
        line.source = peer.node
        line.isShared = peer.claim.isShared
        line.isResumed = peer.claim.isResumed
        if abs(line.epoch - clock.epoch) > Self.skew { clock.noteWrong() }
        if isCredible || isConfirmed { confirm() }
        agreed = min(agreed, line.epoch + now.wholeMilliseconds)
    }

    /// Makes one timeline of those that agree.
    private mutating func join(_ peers: [PeerClock], at now: EngineInstant) {
        for peer in peers where peer.claim.isConfirmed && peer.agrees(with: line.epoch) {
            if peer.claim.timeline > 0 { line.id = min(line.id, peer.claim.timeline) }
            line.isShared = line.isShared || peer.claim.isShared || (usesClock && peer.usesClock)
            line.isResumed = line.isResumed && peer.claim.isResumed
            if line.isShared { agreed = line.epoch + now.wholeMilliseconds }
        }
        if line.age(at: now) > Self.plausibleMilliseconds { line.isResumed = false }
    }
}
