internal import Logging
internal import ServiceLifecycle
internal import Store

/// Lets the store look once a second whether its disk hangs, and logs what it finds. It never waits for the disk.
struct DiskService: Service {
    let parts: NodeParts
    let logger: Logger

    /// Runs until told to stop.
    func run() async {
        await cancelWhenGracefulShutdown {
            var (wasHanging, wasOversized) = (false, false)
            while await SecondTick.next() {
                guard let store = parts.store else { continue }
                store.watchDisk()
                let (isHanging, isOversized) = (store.diskFault == .hanging, store.isLogOversized)
                if isHanging, !wasHanging {
                    logger.log(
                        .error, "The disk does not answer: writes fail, and this node is not ready until it does",
                        [.path: store.path])
                }
                if wasHanging, !isHanging { logger.log(.info, "The disk answers again", [.path: store.path]) }
                if isOversized, !wasOversized {
                    logger.log(
                        .warning,
                        "The write-ahead log is far larger than usual, and grows until the disk is full: a backup or another program keeps a read transaction open",
                        [.path: store.path + "-wal"])
                }
                (wasHanging, wasOversized) = (isHanging, isOversized)
            }
        }
    }
}
