internal import ACSAPIValues
package import ACSOperations
internal import ACSRuntime
internal import AutoClusterSyncNode
internal import Logging
internal import NIOCore

/// What an import, or one of its requests, has done.
struct ImportCounts: Sendable {
    var created: Int = 0
    var updated: Int = 0
    var deleted: Int = 0
    var skipped: Int = 0
}

/// Logs one line for each import, however many requests it takes.
final class ImportLog: Sendable {
    private struct Run: Sendable, Hashable {
        let name: String
        let collection: String
        let client: String
    }

    /// An import whose requests have stopped for this long has ended.
    private static let patience: Duration = .seconds(30)
    /// Each request of a further import gets a line.
    private static let maximumRunCount: Int = 64

    private let logger: Logger
    private let runs: LockedBox<[Run: (counts: ImportCounts, timer: Task<Void, Never>)]> = LockedBox([:])

    init(_ logger: Logger) { self.logger = logger }

    /// Adds a request that has succeeded.
    func add(_ new: ImportCounts, to collection: String, by arguments: Arguments) {
        let words: [Substring] = (arguments.text(Operation.Parameter.importRun.name) ?? "").split(separator: " ")
        let run: Run = Run(
            name: String(words.first?.prefix(64) ?? ""), collection: collection,
            client: arguments.client.address()?.ipAddress ?? "unknown")
        let ended: ImportCounts? = runs.update { runs in
            let old: (counts: ImportCounts, timer: Task<Void, Never>)? = runs.removeValue(forKey: run)
            old?.timer.cancel()
            let before: ImportCounts = old?.counts ?? ImportCounts()
            let sum: ImportCounts = ImportCounts(
                created: before.created + new.created, updated: before.updated + new.updated,
                deleted: before.deleted + new.deleted, skipped: before.skipped + new.skipped)
            guard words.count == 1, runs.count < Self.maximumRunCount else { return sum }
            runs[run] = (sum, Task { await self.giveUp(run) })
            return nil
        }
        if let ended { log("Imported", run, ended) }
    }

    private func giveUp(_ run: Run) async {
        try? await Task.sleep(for: Self.patience)
        guard let left = runs.update({ Task.isCancelled ? nil : $0.removeValue(forKey: run) }) else { return }
        log("Imported a part, and the client has sent no more", run, left.counts)
    }

    private func log(_ message: Logger.Message, _ run: Run, _ counts: ImportCounts) {
        logger.log(
            .info, message,
            [
                .collection: run.collection, .created: counts.created, .updated: counts.updated,
                .deleted: counts.deleted, .skipped: counts.skipped, .clientAddress: run.client,
            ])
    }
}

extension Operation.Parameter {
    package static let importRun: Operation.Parameter = Operation.Parameter(
        "Import-Run", in: .header, .string(),
        "A word that all requests of one import share, and ` last` behind it in the last one. They get one line in the log, "
            + "and those with `force` or `dry_run` leave the judging of losses to the one with `totals`."
    )
    package static let importMode = Operation.Parameter(
        "Import-Mode", in: .header, .string(values: ["replace"]),
        "`replace`: the caller will delete all other records, so their unique keys are no obstacle.")
}
