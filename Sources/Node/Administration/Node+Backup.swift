internal import ACSNodeConfiguration
package import ACSReplicatedData
internal import ACSRuntime
package import ACSStore
internal import Glibc

/// Copies of the node's data.
extension Node {
    /// A backup that was verified.
    public struct Backup: Hashable, Sendable {
        /// That of ``Status/fingerprint`` at the moment of the backup.
        public let fingerprint: String
        /// Why the backup may lack writes of other nodes, such as that this one was not synced; `nil`: there is no reason.
        public let warning: String?
    }

    /// Saves the database, with every write that this node has acknowledged. Writes go on meanwhile. The file appears only
    /// after it was verified, and replaces no other one. The disk of the database needs room for a second copy meanwhile.
    ///
    /// The backup carries the declarations of collections and views, also those given in code.
    ///
    /// - Throws: ``NodeError/Code/storage`` if the file exists or cannot be written, or the copy is damaged.
    @discardableResult
    public func backup(to path: String) async throws(NodeError) -> Backup {
        try await backup(to: path, doubtfulSuffix: "")
    }

    /// The state of the scheduled backups; `nil`: there is no schedule.
    package var backupStatus: BackupStatus? { backupSchedule?.status(at: clock.milliseconds) }

    /// A backup with a warning gets `doubtfulSuffix` behind its name.
    func backup(to path: String, doubtfulSuffix: String) async throws(NodeError) -> Backup {
        _ = try servingStore
        let isCancelled: AtomicFlag = AtomicFlag()
        do {
            let target: NewFile = try await Blocking.run { try NewFile(at: path) }
            return try await withTaskCancellationHandler {
                try await withBackup(isCancelled: { [life] in isCancelled.isSet || life.isStopping }) {
                    file, label in
                    // On one file system the copy only gets another name.
                    if rename(file.path, target.draftPath) != 0 {
                        let draft = try BackupFile(target.draftPath)
                        var offset: Int = 0
                        while !isCancelled.isSet, case let piece = try file.read(1 << 20, at: offset), !piece.isEmpty {
                            try piece.withUnsafeBytes(draft.append)
                            offset += piece.count
                        }
                    }
                    guard !isCancelled.isSet else { throw CancellationError() }
                    let faults: String = try FileCheck(target.draftPath).faults.joined(separator: "; ")
                    guard faults.isEmpty else { throw StoreError.corrupt(path: "the backup", reason: faults) }
                    try target.finish(suffix: label.doubt == nil ? "" : doubtfulSuffix)
                    return Backup(fingerprint: label.fingerprint, warning: label.doubt)
                }
            } onCancel: {
                isCancelled.set()
            }
        } catch { throw failure(error) }
    }

    /// Gives `body` a backup that is synced but not verified, and its label. The file has no name afterwards, so
    /// its room is free however its reading ends. `body` may block.
    package func withBackup<Value: Sendable>(
        isCancelled: @escaping @Sendable () -> Bool,
        _ body: @escaping @Sendable (BackupFile, BackupLabel) throws -> Value
    ) async throws -> Value {
        try await turns.backups.run {
            let snapshot: Snapshot = try await openedStore.snapshot(
                doubt: await doubt, declarations: declarationsInForce)
            return try await Blocking.run {
                try snapshot.withBackup(isCancelled: isCancelled) {
                    try body(try BackupFile($0, isTemporary: true), snapshot.label)
                }
            }
        }
    }

    /// Why a call has ended before its work.
    var interruption: NodeError { Task.isCancelled ? .cancelled : life.end ?? NodeError(notReady: .stopping) }

    /// The error of a call that uses the store, files or a semaphore.
    func failure(_ error: any Error) -> NodeError {
        switch error {
        case is CancellationError, StoreError.cancelled: interruption
        case let error as StoreError: NodeError(error)
        case is AsyncSemaphore.Crowded: NodeError(StoreError.overloaded)
        default: NodeError(.storage, "\(error)")
        }
    }

    /// See `Store.takeWaitingEdits(of:)`.
    package func takeWaitingEdits(of collection: String) async throws(StoreError) -> Bool {
        try await openedStore.takeWaitingEdits(of: collection)
    }

    /// See `Store.items`.
    package func items(of source: ItemSource, after last: RowKey?, maxBytes: Int) async throws(StoreError) -> [Item] {
        try await openedStore.items(of: source, after: last, maxBytes: maxBytes)
    }

    /// See `Store.records(of:after:maxBytes:whereID:)`.
    package func records(
        of collection: String, after start: RowKey?, maxBytes: Int,
        whereID isWanted: @escaping @Sendable (UnsafeRawBufferPointer) -> Bool
    ) async throws(StoreError) -> (items: [Item], next: RowKey?) {
        try await openedStore.records(of: collection, after: start, maxBytes: maxBytes, whereID: isWanted)
    }

    /// See `Store.releaseRescued`.
    package func releaseRescued(_ keys: [RowKey]?, restores: Bool, replaces: Bool) async throws(StoreError) -> Int {
        try await (restores ? writableStore : openedStore).releaseRescued(keys, restores: restores, replaces: replaces)
    }
}
