internal import Transport

/// The stamps of some creates, increments and elements of this node. `OwnWrites` tells which.
///
/// Only a stamp with the `StartTag` of a start counts as its own.
///
///     node u64, untold u64, count u8, count x (first u64, last u64)
struct OfflineWrites: Hashable, Sendable {
    /// The times of one start's writes. The first one stands for the start, and has its tag.
    private typealias Span = ClosedRange<HybridTime>

    /// A span grows by so much at a time, so that few writes have to store it.
    private static let stepMilliseconds: Int64 = 1_000

    private(set) var node = NodeID(0)
    private var spans: [Span] = []
    /// The last start whose writes peers may take, until one of them is seen to list it.
    private var untold: HybridTime?

    /// Whether some writes wait for a peer that takes them, or their starts for one that lists them.
    var awaitsMeeting: Bool { !spans.isEmpty || untold != nil }

    /// Makes a digest differ from that of any other node while this one awaits a meeting.
    var salt: UInt64 { awaitsMeeting ? node.rawValue << 1 | 2 : 0 }

    var isEmpty: Bool { spans.isEmpty }

    /// Whether the row has the life of such a create.
    func contains(_ row: EncodedRow) -> Bool {
        guard !spans.isEmpty, !row.header.isDeleted else { return false }
        return contains(row.header.presenceStamp) || row.record?.earlierLives.contains { contains($0) } == true
    }

    /// Whether such a write has made the entry. One by SQL has no tag, so it cannot be told from those of the original.
    func contains(_ entry: UserRecord.Field) -> Bool {
        !StartTag.isSame(in: entry.stamp.time, and: .zero) && contains(entry.stamp)
    }

    func contains(_ stamp: Stamp) -> Bool {
        stamp.origin == node
            && spans.contains { $0.contains(stamp.time) && StartTag.isSame(in: $0.lowerBound, and: stamp.time) }
    }

    /// Notes a write. `ownStarts`: what this process has got here before. Returns the start of the write.
    /// A write by SQL has no tag, so a process may have a second span. And no span grows to a write that
    /// `isAhead` of the clock, since the file may have older writes in between.
    mutating func note(_ write: Stamp, ownStarts: [HybridTime], isAhead: Bool = false) -> HybridTime {
        if write.origin != node { (node, spans, untold) = (write.origin, [], nil) }
        let step: Int64 = min(write.time.milliseconds + Self.stepMilliseconds, Stamp.maxMilliseconds)
        let end: HybridTime = max(HybridTime(milliseconds: step), write.time)
        let own: Int? = spans.lastIndex { span in
            let start: HybridTime = span.lowerBound
            let fits: Bool = isAhead ? span.contains(write.time) : start <= write.time
            return fits && StartTag.isSame(in: start, and: write.time) && ownStarts.contains(start)
        }
        if let own {
            if spans[own].upperBound < write.time { spans[own] = spans[own].lowerBound...end }
            return spans[own].lowerBound
        }
        spans = spans.suffix(OfflineStarts.maxCount - 1) + [write.time...end]
        return write.time
    }

    /// Judges the starts by a peer's list. Those whose rows the peer may take are listed, and move to `shared`.
    /// `ownStarts`: those of this process. `isTrusted`: this node has the peer's watermark.
    ///
    /// The file may be an image from within an outage, whose original has delivered the writes of the earlier starts.
    /// Then the peer lists these starts.
    mutating func meet(
        _ peer: GCState, ownStarts: [HybridTime], isTrusted: Bool, listingIn starts: inout OfflineStarts,
        shared: inout OfflineWrites
    ) {
        if let untold, peer.offlineStarts?.mayKnow(untold, of: node) != false { self.untold = nil }
        let refusedUpTo: HybridTime = isTrusted ? .zero : peer.watermark.stamps[node] ?? .zero
        for whole in exchange(&spans, with: []) {
            let start: HybridTime = whole.lowerBound
            guard let span = ownStarts.contains(start) ? whole : unseenPart(of: whole, by: peer) else {
                list(start, in: &starts)
                continue
            }
            guard span.upperBound > refusedUpTo else {
                spans.append(span)
                continue
            }
            // The writes before the peer's watermark still wait, so the list gets a later time with the same tag.
            let first: HybridTime = max(
                start, StartTag.boundary(like: start, atMilliseconds: max(refusedUpTo.milliseconds - 1, 0)))
            if let rest = Self.part(of: span, before: first) { spans.append(rest) }
            list(first, in: &starts)
            (shared.node, shared.spans) = (
                node, shared.spans.suffix(OfflineStarts.maxCount) + [first...span.upperBound]
            )
        }
    }

    private mutating func list(_ time: HybridTime, in starts: inout OfflineStarts) {
        starts.add([time], of: node)
        untold = time
    }

    /// The writes of an earlier process from before the first one that the peer lists.
    ///
    /// Only a `boundary` stands for a part of this span. Any other time in it is the start of another process, which has
    /// booted the same image and drawn the same tag.
    private func unseenPart(of span: Span, by peer: GCState) -> Span? {
        guard let starts = peer.offlineStarts, !starts.mayKnow(span.lowerBound, of: node) else { return nil }
        let listed: HybridTime? = starts[node].first {
            span.contains($0) && $0 == StartTag.boundary(like: span.lowerBound, atMilliseconds: $0.milliseconds)
        }
        return listed.map { Self.part(of: span, before: $0) } ?? span
    }

    private static func part(of span: Span, before end: HybridTime) -> Span? {
        end > span.lowerBound ? span.lowerBound...HybridTime(rawValue: end.rawValue - 1) : nil
    }

    func append(to bytes: inout [UInt8]) {
        bytes.append(bigEndian: node.rawValue)
        bytes.append(bigEndian: untold?.rawValue ?? 0)
        bytes.append(UInt8(spans.count))
        for time in spans.flatMap({ [$0.lowerBound, $0.upperBound] }) { bytes.append(bigEndian: time.rawValue) }
    }
}

extension OfflineWrites {
    init(from reader: inout ByteReader) throws {
        func time() throws -> HybridTime { HybridTime(rawValue: try reader.integer()) }
        node = NodeID(try reader.integer())
        let start: HybridTime = try time()
        untold = start == .zero ? nil : start
        for _ in 0..<(try reader.integer(UInt8.self)) {
            let first: HybridTime = try time()
            spans.append(first...max(first, try time()))
        }
    }
}
