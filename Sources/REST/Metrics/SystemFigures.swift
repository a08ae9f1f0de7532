internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode
internal import Transport

/// Figures of the kernel about this process, and of the file system about the database. A figure that cannot be read is
/// 0.
struct SystemFigures: Sendable {
    var processorSeconds = 0.0
    var residentBytes: Int64 = 0
    var virtualBytes: Int64 = 0
    var openDescriptors = 0
    var maxDescriptors: Int64 = 0
    var startTime = 0.0
    var threads: Int64 = 0
    var databaseBytes: Int64 = 0
    var logBytes: Int64 = 0

    /// Reads files, which blocks. Call it outside of the cooperative pool.
    static func read(_ database: StoreFigures?) -> Self {
        var figures = SystemFigures()
        if let database { (figures.databaseBytes, figures.logBytes) = database.fileSizes }
        figures.readProcess()
        return figures
    }

    mutating func readProcess() {
        let process = ProcessFigures.own
        processorSeconds = ProcessorUse.now.time.inSeconds
        residentBytes = Int64(process.residentBytes)
        virtualBytes = Int64(process.virtualBytes)
        openDescriptors = process.descriptorCount
        maxDescriptors = Int64(clamping: OpenFiles.limit)
        startTime = process.startTime
        threads = Int64(process.threadCount)
    }
}
