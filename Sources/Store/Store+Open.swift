internal import ACSRuntime

extension Store {
    static let readerCount = 2

    /// Opens, creates or takes over the database, makes its tree, and starts the threads.
    ///
    /// Without a saved tree it blocks for about a second per million rows. Call it from a thread of your own, not from the cooperative pool. If
    /// it throws, the todos are as they were: see `OpenedStore.init`.
    package static func open(_ configuration: StoreConfiguration) throws(StoreError) -> Store {
        // A query of records may take seconds, and walks must not wait for it.
        let hasQueries: Bool = !configuration.collections.isEmpty || configuration.expectsCollections
        let count: Int = readerCount + (hasQueries ? 1 : 0)
        let opened: OpenedStore
        do throws(StoreError) {
            opened = try OpenedStore(configuration, readerCount: count)
        } catch .diskFull(let path) where Ballast.release(of: path, in: configuration.files) {
            opened = try OpenedStore(configuration, readerCount: count)
        }
        opened.core.measureSpace()
        let (writer, pool): (Writer, ReaderPool)
        do throws(SystemThread.Refused) {
            pool = try ReaderPool(
                opened.readers.map { Handover($0) }, source: hasQueries ? opened.readerSource : nil,
                maxJobs: configuration.maxWaitingRequests
            ) { [queue = opened.queue] done in
                let reply: Reply<Bool> = { done($0 == .success(true)) }
                queue.submit(chore: Chore(reply: reply) { $0.database.emptyLogAfterQuickReads() })
            }
            opened.queue.vitals.awaitReads.value = { [weak pool, progress = opened.queue.vitals.progress] in
                pool?.awaitRunningReads { progress.add() } ?? true
            }
            do throws(SystemThread.Refused) {
                writer = try Writer(Handover(opened.core), queue: opened.queue, lock: opened.lock)
            } catch {
                pool.beginClose()
                throw error
            }
        } catch {
            throw .cannotOpen(path: opened.path, reason: error.description)
        }
        return Store(opened, configuration, writer: writer, readers: pool)
    }
}
