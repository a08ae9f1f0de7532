internal import ACSCluster
internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSStore
internal import Keys
internal import Transport
internal import TransportKit

/// The effects of the core that take time. Each runs in a task on the driver's actor, and its result becomes an input.
final class BackgroundJobs: Sendable {
    /// Work that gets a task of its own.
    enum Job {
        case dial(ExchangeID, PeerAddress)
        case serve(ExchangeID, any Exchange)
        case merge(NodeDriver.Merge)
        case resolve(String)
        case adopt(ClusterIdentity)
        case collect(GCRequest)
        case saveKeys(KeyringFile)
        case shiftExpiries(ExpiryShift)
        case endBulkLoad
        case takeEdits
    }

    /// The exchanges that the core has at a time, and the seeds, bound the number of jobs.
    private let jobs = BatchQueue<Job>(maxCount: 8_192)
    private let saves = BatchQueue<[KnownMember]>(maxCount: 1)
    private let sweeps = BatchQueue<Int64>(maxCount: 1)
    private let store: Store
    private let keys: NodeKeys

    init(store: Store, keys: NodeKeys) {
        self.store = store
        self.keys = keys
    }

    /// Needs no job: the ring is saved already.
    func use(_ ring: Keyring) { keys.shared.replace(with: ring) }

    func add(_ job: Job) { jobs.append([job]) }

    /// One save runs at a time, and only the latest one waits. Nothing else waits for it.
    func save(_ members: [KnownMember]) { saves.append([members]) }

    /// One sweep runs at a time, and only the latest one waits.
    func sweep(upTo time: Int64) { sweeps.append([time]) }

    /// Runs until cancelled.
    func run(for driver: isolated NodeDriver) async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.runSaves(for: driver) }
            group.addTask { await self.runSweeps(for: driver) }
            while let batch = await jobs.next() {
                for job in batch { group.addTask { await self.run(job, for: driver) } }
            }
            group.cancelAll()
        }
    }

    private func runSaves(for driver: isolated NodeDriver) async {
        while let members = await saves.next()?.last {
            do { try await store.saveKnownMembers(members) } catch { driver.noteMembersFailure(error) }
        }
    }

    private func runSweeps(for driver: isolated NodeDriver) async {
        while let time = await sweeps.next()?.last {
            do { try await store.sweep(upTo: time) } catch { driver.noteStoreFailure(error) }
        }
    }

    private func run(_ job: Job, for driver: isolated NodeDriver) async {
        switch job {
        case .dial(let id, let peer): await ExchangeRunner.dial(id, peer, for: driver)
        case .serve(let id, let exchange): await ExchangeRunner(id, over: exchange).run(for: driver)
        case .merge(let merge): await driver.carryOut([merge])
        case .resolve(let seed): await driver.feed(.resolved(seed, await Resolver.shared.addresses(of: seed)))
        case .saveKeys(let file): await driver.feed(.keysSaved(isDone: await keys.save(file)))
        case .takeEdits: await driver.takeEdits()
        case .adopt(let cluster):
            // The core asks again if this fails.
            do { try await store.adopt(cluster) } catch { driver.noteStoreFailure(error) }
        case .endBulkLoad:
            do { try await store.endBulkLoad() } catch { driver.noteStoreFailure(error) }
            await driver.feed(.bulkLoadEnded)
        case .shiftExpiries(let shift):
            var isDone: Bool = true
            do { try await store.shiftExpiries(shift) } catch {
                driver.noteStoreFailure(error)
                isDone = false
            }
            await driver.feed(.expiriesShifted(isDone: isDone))
        case .collect(let request):
            var answer: GCAnswer?
            do { answer = try await store.collect(request) } catch { driver.noteStoreFailure(error) }
            await driver.feed(.collected(request, answer))
        }
    }
}
