internal import Transport

/// Finds out which of two open nodes with one id has started later. That node stops serving while the other one runs.
///
/// Each of the two opens a reconciliation with the other once a second. The reconciliation is refused, but its first
/// message tells the seniority of its sender.
struct CopyWatch: Sendable {
    /// How long a node stands back after the last word of the earlier one.
    private static let memory: Duration = .seconds(10)
    /// Tries in a row without the copy's answer, after which the address is forgotten.
    private static let maxMisses = 30
    private static let maxSuspects = 8

    /// Less for an earlier start. The last bits are random, and decide between equal starts.
    let seniority: UInt64
    /// Tried in turn. The first one is next, or under way.
    private var suspects: [(address: PeerAddress, misses: Int)] = []
    private var earlierHeardAt: EngineInstant?
    private var heardAt: EngineInstant?

    init(start: UInt64, seed: UInt64) { seniority = start &<< 16 | seed & 0xffff }

    /// A node with this node's id may run at this address.
    mutating func suspect(_ address: PeerAddress) {
        guard suspects.count < Self.maxSuspects, !suspects.contains(where: { $0.address == address }) else { return }
        suspects.append((address, 0))
    }

    /// The address to try next.
    var next: PeerAddress? { suspects.first?.address }

    mutating func tried(isCopy: Bool, at now: EngineInstant) {
        if isCopy { heardAt = now }
        guard !suspects.isEmpty else { return }
        let (address, misses) = suspects.removeFirst()
        if isCopy || misses < Self.maxMisses { suspects.append((address, isCopy ? 0 : misses + 1)) }
    }

    /// `other` is `nil` for a copy that has answered without telling when it started.
    mutating func heard(seniority other: UInt64?, at now: EngineInstant) {
        heardAt = now
        if let other, other < seniority { earlierHeardAt = now }
    }

    /// Whether another node with this id runs, even one that does not serve.
    func hasCopy(at now: EngineInstant) -> Bool { heardAt.map { now - $0 < Self.memory } ?? false }

    func isLater(at now: EngineInstant) -> Bool { earlierHeardAt.map { now - $0 < Self.memory } ?? false }
}
