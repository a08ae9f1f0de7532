internal import ACSMembership
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode
internal import Transport

/// All figures of one scrape.
struct NodeFigures: Sendable {
    let http: HTTPMetrics
    let commits: CommitMetrics
    var scrubPasses = 0
    /// The kind of the node's transport; `nil` for a node that stands alone.
    var transportKind: String?
    /// `nil` without `jwks_url`.
    var fetcher: KeySetFetcher?
    /// `nil` until the database is read.
    var database: StoreFigures?
    /// `nil`: the node makes no backups by itself.
    var backup: BackupStatus?
    var warnings: [Warning] = []
    /// `nil` until the database is read.
    var clock: ClockStatus?
    var events = EventFigures()
    var isReady = false
    var isSynced = false
    /// The end of the certificate's validity, in seconds since 1970; 0 without TLS.
    var certificateEnd = 0
    // These are zero for a node that stands alone, and until a node begins to look for others.
    var replication = ReplicationFigures()
    var membership = MembershipFigures()
    var transport = TransportStats()
    var isolation: Isolation = Isolation()
    var system = SystemFigures()
    var collections: [CollectionStatus] = []
}

extension NodeFigures {
    /// 1 while the node has a warning of this kind; else 0.
    func flag(of kind: WarningKind) -> (String, Int) {
        (kind.rawValue, warnings.contains { $0.kind == kind.rawValue } ? 1 : 0)
    }

    /// One for each announced kind of each other member or replica. There is none for a node that is gone for good.
    var peerWarnings: [Sample] {
        let absent: Set<String> = Set(replication.holdups.map(\.replica.name).filter { $0 != membership.name })
        let members: [Member] = membership.peers.filter { peer in
            let isGone: Bool = peer.status == .left || (peer.status == .failed && peer.nodeID != nil)
            return !isGone || absent.contains(peer.name)
        }
        let announced: [Sample] = members.flatMap { peer in
            (peer.warnings?.map(\.kind) ?? ["unknown"]).map { Sample([peer.name, $0], 1.0) }
        }
        return announced + absent.subtracting(members.map(\.name)).sorted().map { Sample([$0, "unknown"], 1.0) }
    }

    /// A copy with the current figures of every part of the node. Requests to the disk and the kernel run outside of
    /// the cooperative pool. `isForOperator`: see `CollectionStatus.all`.
    func read(_ parts: NodeParts, _ feed: EventFeed, certificateEnd: Int?, isForOperator: Bool) async -> Self {
        var figures = self
        figures.collections = await CollectionStatus.all(of: parts.node, isForOperator: isForOperator)
        figures.events = await feed.figures
        figures.certificateEnd = certificateEnd ?? 0
        let (database, node) = (parts.node.figures, parts.node)
        (figures.database, figures.scrubPasses) = (database, node.scrubPassCount)
        figures.replication.holdups = database?.holdupsAlone ?? []
        figures.replication.stalls = node.standsAlone ? database?.stallsAlone ?? [] : []
        figures.backup = node.backupStatus
        figures.warnings = await node.warnings(showsFaults: false, collections: figures.collections.map(\.figures))
        figures.clock = ClockStatus(of: node)
        figures.isReady = parts.isServing
        figures.isSynced = database?.syncWaitsAlone == []
        if !node.standsAlone, database != nil {
            let declaration: String? = node.declarations.digest
            if let found = await node.look({
                (ReplicationFigures($0, at: $1), MembershipFigures($0, declaration: declaration))
            }) {
                (figures.replication, figures.membership) = found
            }
            (figures.transport, figures.isolation) = (node.transport?.stats ?? figures.transport, await node.isolation)
            figures.isSynced = figures.replication.isSynced
        }
        do {
            figures.system = try await Blocking.run { SystemFigures.read(database) }
        } catch {
            // The system refuses a further thread. Only the sizes of the files need one.
            figures.system.readProcess()
        }
        return figures
    }
}
