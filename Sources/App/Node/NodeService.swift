internal import Keys
internal import Logging
internal import Replication
internal import Runtime
internal import ServiceLifecycle
internal import Store
internal import Transport

/// Makes the parts of a node one after the other, and runs the node until it is told to stop: as a member of a cluster,
/// or alone.
struct NodeService: Service {
    let settings: Settings
    let parts: NodeParts
    /// The listeners, REST first. The node binds no transport and creates no file before they have their ports.
    let listeners: [ListeningPort]
    let signals: StopSignals
    let clock: HeldClock
    let commits: CommitMetrics
    let feed: EventFeed
    let logger: Logger

    func run() async throws {
        var ports: [UInt16] = []
        for listener in listeners {
            guard let port = await listener.port() else { return }
            ports.append(port)
        }
        // The transport is bound before the database is opened. The system accepts connections from then on, so other
        // nodes do not take this one for absent while it reads a large database.
        let keys = try await Blocking.run { [settings, logger] in
            try settings.cluster.map { try NodeKeys(settings, $0, logger: logger) }
        }
        var transport: (any Transport)?
        if let keys { transport = try await settings.cluster?.bindTransport(with: keys.shared) }
        parts.noteOpening()
        guard let store = try await openStore() else { return }
        logger.note(store.outsideChanges)
        if let cluster = settings.cluster, let transport, let keys {
            let core = ClusterCore(
                settings, cluster, transport: transport, keys: keys, store: store, clock: clock, httpPort: ports[0],
                feed: feed,
                logger: logger)
            parts.complete(with: store, core)
            try await core.run()
        } else {
            parts.complete(with: store, nil)
            logger.log(.info, "Node is ready, standing alone", [.path: store.path, .todoCount: store.todoCount])
            try? await gracefulShutdown()
        }
    }

    /// `nil` if the node was told to stop first. The file is unchanged then.
    private func openStore() async throws -> Store? {
        var configuration = StoreConfiguration(path: settings.database.path)
        configuration.wallClock = { [clock] in clock.reading }
        configuration.synchronous = settings.database.synchronous
        configuration.isCancelled = { [signals] in signals.isStopping }
        configuration.place = settings.place
        configuration.onCommit = { [commits] in commits.record($0) }
        configuration.onTodoChanges = { [feed] in feed.note($0) }
        configuration.onOutsideChanges = { [logger] in logger.note($0) }
        let final = configuration
        do {
            return try await Blocking.run { [logger] in
                let store = try Store.open(final)
                logger.noteReaders(of: store.path)
                return store
            }
        } catch StoreError.cancelled {
            return noteStop()
        } catch StoreError.busy where signals.isStopping {
            // The wait for another program's lock does not check whether the node must stop.
            return noteStop()
        }
    }

    private func noteStop() -> Store? {
        logger.info("Told to stop while the database was being opened: it is as it was")
        return nil
    }
}

extension Logger {
    /// Warns if every user of this machine can read the database file or its log. Files that the node creates are for
    /// their owner alone.
    fileprivate func noteReaders(of path: String) {
        guard ["", "-wal"].contains(where: { SmallFile.isReadableByAll(path + $0) }) else { return }
        log(
            .warning, "Every user of this machine can read the database: chmod 600 this file, and its -wal and -shm",
            [.path: path])
    }

    /// Logs rows that differ from what this node had written.
    fileprivate func note(_ changes: OutsideChanges) {
        if changes.takenOver + changes.edited + changes.removed > 0 {
            log(
                .info, "Took over todos written by another program",
                [.takenOver: changes.takenOver, .edited: changes.edited, .removed: changes.removed])
        }
        if changes.recoveredFiles > 0 {
            warning("A file of the database was removed: the node has written the database anew, with all todos")
        }
        if changes.damaged > 0 {
            log(
                .warning, "Rows of the database file were damaged: copies on other nodes replace them",
                [.count: changes.damaged])
        }
        if changes.damagedIndexes > 0 {
            log(
                .warning, "Indexes of the database file were damaged: made anew of the rows",
                [.count: changes.damagedIndexes])
        }
    }
}
