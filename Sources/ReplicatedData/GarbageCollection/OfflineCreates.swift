internal import Transport

/// The creates of this node that no peer can have had, and so nobody can have deleted. See DESIGN.md, "Offline creates".
///
///     node u64, exposure u8, untold u64, refusedUpTo u64, the unjudged and the spared spans (count u8, count x (first u64,
///     last u64)), a `Watermark`
struct OfflineCreates: Hashable, Sendable {
    private typealias Span = ClosedRange<HybridTime>

    /// Whether the node has had peers since its first unjudged create. Broadcasts may have reached them.
    private enum Exposure: UInt8, Sendable { case none, present, past }

    /// A span grows by so much at a time, so that few creates have to store it.
    private static let stepMilliseconds: Int64 = 60_000

    private(set) var node = NodeID(0)
    /// For each start since the last meeting with a peer, the times of its creates.
    private var unjudged: [Span] = []
    private var exposure: Exposure = .none
    /// The last judged start, until a peer is seen to list it.
    private var untold: HybridTime?
    /// The creates that no peer had at their judgement. Each later round waits for this node, so it gets their deletes.
    private var spared: [Span] = []
    /// That holds only for a file that does not go back. So a later process spares them only under this watermark.
    private var sparedUnder = Watermark()
    /// Each peer has refused the spared creates up to this time.
    private var refusedUpTo: HybridTime = .zero

    /// Whether some creates wait for their judgement, or their starts for a peer that lists them.
    var awaitsMeeting: Bool { !unjudged.isEmpty || untold != nil }

    /// Makes a digest differ from that of any other node while this one awaits a meeting.
    var salt: UInt64 { awaitsMeeting ? node.rawValue << 1 | 2 : 0 }

    /// Whether the row has a life that the node keeps, although a donor refuses it.
    func spares(_ row: EncodedRow) -> Bool {
        guard !spared.isEmpty, !row.header.isDeleted else { return false }
        let lives: [Stamp] = [row.header.presenceStamp] + (row.record?.earlierLives ?? [])
        return lives.contains { life in life.origin == node && spared.contains { $0.contains(life.time) } }
    }

    /// Notes a create without peers. `start`: what this process has got here before. Returns the start of the create.
    mutating func note(_ create: Stamp, in start: HybridTime?) -> HybridTime {
        if create.origin != node {
            self = Self()
            node = create.origin
        }
        let step = HybridTime(
            milliseconds: min(create.time.milliseconds + Self.stepMilliseconds, Stamp.maxMilliseconds))
        let end: HybridTime = max(step, create.time)
        if let start, let last = unjudged.last, last.lowerBound == start, start <= create.time {
            if last.upperBound < create.time { unjudged[unjudged.count - 1] = start...end }
            return start
        }
        if unjudged.isEmpty { exposure = .none }
        // Each start is judged by itself, so no earlier span may reach into this one.
        let before = HybridTime(rawValue: max(create.time.rawValue, 1) - 1)
        spared = Self.clipped(spared, to: before)
        unjudged = unjudged.suffix(OfflineStarts.maxCount - 1).map { Self.clipped([$0], to: before).first ?? $0 }
        unjudged.append(create.time...end)
        return create.time
    }

    mutating func notePeers(arePresent: Bool) {
        guard !unjudged.isEmpty, exposure != .past else { return }
        exposure = arePresent ? .present : exposure == .present ? .past : .none
    }

    /// The first meeting decides. Only then are the starts listed, or the peer would tell this node its own news.
    /// `ownStart`: that of this process. `hasJudged`: whether this process has spared creates; it is set when it does.
    mutating func meet(
        _ peer: GCState, ownStart: HybridTime?, hasJudged: inout Bool, listingIn starts: inout OfflineStarts
    ) {
        if let untold, peer.offlineStarts?.mayKnow(untold, of: node) != false { self.untold = nil }
        if !sparedUnder.includes(peer.watermark) {
            if !hasJudged { (spared, sparedUnder) = ([], Watermark()) }
            if !peer.roster.has(node) { noteEviction() }
        }
        let covered: HybridTime = peer.watermark.stamps[node] ?? .zero
        if let last = unjudged.last {
            // An earlier process's creates stay spared only if no peer has taken them.
            if !hasJudged { spared = Self.clipped(spared, to: refusedUpTo) }
            if spared.isEmpty { refusedUpTo = covered }
            spared = Array((spared + unseen(by: peer, ownStart: ownStart)).suffix(OfflineStarts.maxCount))
            starts.add(unjudged.map(\.lowerBound), of: node)
            (unjudged, untold, exposure, hasJudged) = ([], last.lowerBound, .none, true)
        }
        guard !spared.isEmpty else { return }
        refusedUpTo = min(refusedUpTo, covered)
        if hasJudged { sparedUnder.join(peer.watermark) }
    }

    /// The file may be an image from within an outage, whose original has delivered the creates of the earlier starts.
    /// Then the peer lists these starts. A peer up to 0.7.0 has no list, so only this process is beyond doubt.
    private func unseen(by peer: GCState, ownStart: HybridTime?) -> [Span] {
        // Only a round without this node can have collected the delete of a row that it has broadcast.
        guard peer.roster.has(node) || exposure != .past else { return [] }
        return unjudged.filter { span in
            span.lowerBound == ownStart || peer.offlineStarts?.mayKnow(span.lowerBound, of: node) == false
        }
    }

    /// With its watermark, a peer takes this node's rows.
    mutating func noteAdoption() { refusedUpTo = .zero }

    /// Rounds no longer wait for this node, so any create that a peer may have taken may be deleted.
    mutating func noteEviction() { spared = Self.clipped(spared, to: refusedUpTo) }

    private static func clipped(_ spans: [Span], to end: HybridTime) -> [Span] {
        spans.filter { $0.lowerBound <= end }.map { $0.lowerBound...min($0.upperBound, end) }
    }

    func append(to bytes: inout [UInt8]) {
        bytes.append(bigEndian: node.rawValue)
        bytes.append(exposure.rawValue)
        for time in [untold ?? .zero, refusedUpTo] { bytes.append(bigEndian: time.rawValue) }
        for spans in [unjudged, spared] {
            bytes.append(UInt8(spans.count))
            for time in spans.flatMap({ [$0.lowerBound, $0.upperBound] }) { bytes.append(bigEndian: time.rawValue) }
        }
        sparedUnder.append(to: &bytes)
    }
}

extension OfflineCreates {
    init(from reader: inout ByteReader) throws {
        func time() throws -> HybridTime { HybridTime(rawValue: try reader.integer()) }
        func spans() throws -> [Span] {
            try (0..<(try reader.integer(UInt8.self))).map { _ in
                let first: HybridTime = try time()
                return first...max(first, try time())
            }
        }
        node = NodeID(try reader.integer())
        exposure = Exposure(rawValue: try reader.integer()) ?? .past
        let start: HybridTime = try time()
        (untold, refusedUpTo) = (start == .zero ? nil : start, try time())
        (unjudged, spared) = (try spans(), try spans())
        sparedUnder = try Watermark(from: &reader)
    }
}
