internal import ACSReplicatedData
internal import ACSRuntime
internal import Transport

/// What a transaction uses, and its rollback leaves alone. For the writer's thread.
final class WriterContext {
    let nodeID: NodeID
    let configuration: StoreConfiguration
    let queue: WriteQueue
    let replaced: LockedBox<ReplacedRegisters>
    let lives: LockedBox<DeclaredLives>
    /// A time that was committed is never given out again. `WriterCore.attempt` takes back those of a rollback.
    var clock: HybridClock
    /// See `WriteTerms.writer`. It changes whenever rows may have gone back to earlier versions.
    var shareWriter: UInt64
    /// As of the last commit.
    var compactions = CompactionQueue()
    var contestedMerges = ContestedMerges()
    /// Readers of changes know of all expiries up to here.
    var reportedExpiry: ExpiryPlace
    /// How often all rows were read.
    var readingCount: Int = 0

    init(
        nodeID: NodeID, _ configuration: StoreConfiguration, queue: WriteQueue, clock: HybridClock,
        replaced: LockedBox<ReplacedRegisters>, lives: LockedBox<DeclaredLives>
    ) {
        self.nodeID = nodeID
        self.configuration = configuration
        self.queue = queue
        self.clock = clock
        self.replaced = replaced
        self.lives = lives
        shareWriter = configuration.newShareWriter()
        reportedExpiry = ExpiryPlace(milliseconds: configuration.wallClock().milliseconds)
    }

    var wallReading: WallReading { configuration.wallClock() }

    /// Edits of other programs get no later stamps than the oldest write that waits, whose stamp has to follow theirs.
    var wallForEdits: WallReading { wallReading.forWrite(arrivedAt: queue.oldestArrival) }
}
