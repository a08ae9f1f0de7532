internal import ACSRuntime
internal import ACSStore
internal import Glibc
internal import Logging
internal import Transport

/// Logs a node's `Isolation`, and keeps its `UnsharedNote`. Gets a look each second.
struct IsolationWatch: Sendable {
    /// Restarts of a peer and short cuts are not worth a line.
    private static let patienceLooks: Int = 6

    /// The note that the last start has left.
    let earlier: UnsharedNote?
    private let path: String
    private let node: NodeID
    private let logger: Logger
    private var repeated: RepeatedLog = RepeatedLog()
    private var savedCount: Int
    private var cutOffLooks: Int = 0
    private var loggedDigits: Int = 0

    init(of store: Store, logger: Logger) async {
        let (path, node): (String, NodeID) = (store.path + UnsharedNote.suffix, store.nodeID)
        earlier = try? await Blocking.run { UnsharedNote.read(path, of: node) }
        (self.path, self.node, self.logger, savedCount) = (path, node, logger, earlier?.count ?? 0)
    }

    mutating func log(_ isolation: Isolation, at now: EngineInstant) {
        for name in isolation.dialOutOnly {
            guard repeated.note("dials out \(name)", at: now) != nil else { continue }
            logger.log(
                .warning, "A node can only dial out. \(Isolation.dialOutRemedy)", [.nodeName: name])
        }
        guard isolation.isCutOff else {
            if cutOffLooks >= Self.patienceLooks { logger.info("This node is in contact with other replicas again") }
            cutOffLooks = 0
            return repeated.clear("cut off")
        }
        cutOffLooks += 1
        guard cutOffLooks >= Self.patienceLooks else { return }
        // A line for each power of ten of writes, and one every ten minutes.
        let digits: Int = isolation.unsharedCount == 0 ? 0 : String(isolation.unsharedCount).count
        if digits > loggedDigits { repeated.clear("cut off") }
        guard repeated.note("cut off", at: now) != nil else { return }
        loggedDigits = digits
        logger.log(
            .warning, "This node is cut off from all other replicas: keep its database until they have its writes",
            [
                .since: Timestamp.format(isolation.sinceMilliseconds),
                .unsharedWrites: (isolation.isCountComplete ? "" : "at least ") + "\(isolation.unsharedCount)",
            ])
    }

    /// Writes or removes the note. After a failure, the next look tries again. `isLast`: the node stops.
    mutating func save(_ isolation: Isolation, isLast: Bool = false) async {
        let count: Int = isolation.isStuck || isLast ? isolation.unsharedCount : 0
        guard count != savedCount || isLast && count > 0 else { return }
        let note: UnsharedNote = UnsharedNote(sinceMilliseconds: isolation.sinceMilliseconds, count: count)
        do {
            try await Blocking.run { [path, node] in
                if count > 0 { try note.write(to: path, of: node, isDurable: isLast) } else { unlink(path) }
            }
            savedCount = count
        } catch { logger.log(.debug, "Could not note the unshared writes", [.path: path, .reason: "\(error)"]) }
    }
}
