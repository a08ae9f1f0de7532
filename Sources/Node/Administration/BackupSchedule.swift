internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore
internal import Logging

/// Makes a backup whenever the last good one in the directory is an interval old. No failure ends it, or the node.
struct BackupSchedule: Sendable {
    private let directory: BackupDirectory
    private let interval: Duration
    private let isStandalone: Bool
    private let state: LockedBox<BackupStatus>

    /// `nil` without a directory.
    init?(_ settings: Settings) {
        guard let path = settings.backup.directory else { return nil }
        interval = settings.backup.interval
        isStandalone = settings.cluster == nil
        let sources: BackupSources = BackupSources()
        directory = BackupDirectory(
            path, nodeName: settings.nodeName, interval: interval, keepCount: settings.backup.keepCount,
            sources: { sources.read($0) })
        state = LockedBox(BackupStatus(interval: interval))
    }

    func status(at milliseconds: Int64) -> BackupStatus {
        var status: BackupStatus = state.value
        status.milliseconds = milliseconds
        return status
    }

    /// Runs until cancelled.
    func run(for node: Node) async {
        // Most starting nodes are synced soon, and a doubtful backup of them would be wasted.
        let settled: ContinuousClock.Instant = .now + min(interval, .seconds(60))
        var pause: Duration = .zero
        while await SecondTick.next(after: pause) {
            pause = node.isServing ? min(interval / 10, .seconds(10)) : .zero
            do {
                try await backUpIfDue(node, isStarting: .now < settled)
            } catch {
                guard !Task.isCancelled, !node.life.isStopping else { return }
                if (error as? NodeError)?.code == .notReady { continue }
                note("\(error)", node.logger)
                pause = min(interval, .seconds(300))
            }
        }
    }

    private func backUpIfDue(_ node: Node, isStarting: Bool) async throws {
        guard let store = node.store else { return }
        let own: BackupSource = BackupSource(nodeID: store.nodeID, cluster: store.cluster)
        let clock: HeldClock = node.clock
        let files: [BackupDirectory.File] = try await list(of: own, at: clock.milliseconds)
        let (present, now): ([BackupDirectory.File], Int64) = (files.filter(\.isOfPresentDatabase), clock.milliseconds)
        guard !directory.isRecent(present.first(where: \.isGood), at: now) else { return note(nil, node.logger) }
        guard node.isServing else { return }
        if let doubt = await node.doubt {
            guard !isStarting else { return }
            note(doubt, node.logger)
            guard !directory.isRecent(present.first, at: now) else { return }
        }
        let lastGood: BackupDirectory.File? = files.first(where: \.isGood)
        let path: String? = try await Blocking.run {
            // A node that has lost its database would otherwise offer an empty backup as its newest.
            if store.summary.count == 0, let last = try lastGood?.path ?? directory.lastNamesake(of: own),
                let rows = (try? FileCheck(last))?.rows,
                rows.todoCount + rows.recordCount > 0
            {
                throw NodeError(.refused, "the database is empty, and the last good backup is not")
            }
            // The package starts such a node before a host gets the files of its cluster.
            if isStandalone, store.summary.count == 0 { return nil }
            // A lower number to keep makes room on a full disk. The second call reports a failure.
            try? prune(of: own, by: clock)
            try directory.prepare(for: store.path)
            return try directory.path(of: own, at: now)
        }
        guard let path else { return }
        let backup: Node.Backup = try await node.backup(to: path, doubtfulSuffix: BackupDirectory.doubtfulSuffix)
        try await list(of: own, at: clock.milliseconds)
        let suffix: String = backup.warning == nil ? "" : BackupDirectory.doubtfulSuffix
        node.logger.log(.info, "Made a backup", [.path: path + suffix, .fingerprint: backup.fingerprint])
        note(backup.warning, node.logger)
        try await Blocking.run { try prune(of: own, by: clock) }
    }

    private func prune(of own: BackupSource, by clock: HeldClock) throws {
        let wall: WallReading = clock.reading
        let isSure: Bool = clock.isConfirmed && wall.confirmedMilliseconds == wall.milliseconds
        try directory.prune(of: own, at: wall.milliseconds, unconfirmedAfter: isSure ? nil : wall.confirmedMilliseconds)
    }

    /// Reads the directory, and updates the status from it.
    @discardableResult
    private func list(of own: BackupSource, at now: Int64) async throws -> [BackupDirectory.File] {
        let files: [BackupDirectory.File] = try await Blocking.run { try directory.files(of: own, at: now) }
        state.update { $0.lastGood = files.first { $0.isGood && $0.isOfPresentDatabase } }
        return files
    }

    /// Logs a fault once, until it changes.
    private func note(_ fault: String?, _ logger: Logger) {
        guard fault != state.value.fault else { return }
        state.update { $0.fault = fault }
        if let fault { logger.log(.warning, "Scheduled backups are held up: the good ones stay", [.reason: fault]) }
    }
}
