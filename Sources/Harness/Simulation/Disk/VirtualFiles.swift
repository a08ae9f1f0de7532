package import ACSStore

/// The files of all `VirtualDisk`s, for the store's configuration.
package struct VirtualFiles: FileSystem {
    /// One value serves all disks: paths name their disk.
    package init() {}

    /// The name of `VirtualFileSystem` in SQLite.
    package var vfsName: String? { VirtualFileSystem.registeredName }

    /// `name` itself. Throws `cannotOpen` where the path names no disk.
    package func resolve(_ name: String) throws(StoreError) -> String {
        guard VirtualDisk.find(name) != nil else { throw .cannotOpen(path: name, reason: "there is no such disk") }
        return name
    }

    /// The first bytes of a file; `nil` where there is no file. Throws `ioError` at the disk's rate of failed reads.
    package func beginning(of path: String, count: Int) throws(StoreError) -> [UInt8]? {
        guard let disk = VirtualDisk.find(path), let file = disk.file(path) else { return nil }
        if disk.chance(disk.faults.failedReads) { throw .ioError(path: path, reason: "a bad sector") }
        return Array(file.content.prefix(count))
    }

    /// Size in bytes; 0 where there is no file.
    package func size(of path: String) -> Int64 {
        VirtualDisk.find(path)?.file(path).map { Int64($0.content.count) } ?? 0
    }

    /// Differs between all files that a disk ever had; `nil` where there is no file.
    package func identity(of path: String) -> FileIdentity? {
        VirtualDisk.find(path)?.file(path).map { FileIdentity(device: 0, number: $0.number) }
    }

    /// Files of simulated disks are removed, but never moved elsewhere.
    package func watchRemoval(of path: String) -> @Sendable () -> Bool {
        let watched = identity(of: path)
        return { identity(of: path) != watched }
    }

    /// Throws `ioError` after the end of the process.
    package func rename(_ path: String, to target: String) throws(StoreError) {
        try runningDisk(path).move(path, to: target)
    }

    /// Throws `ioError` after the end of the process.
    package func remove(_ path: String) throws(StoreError) {
        let disk = try runningDisk(path)
        if disk.remove(path, isDurable: false) { disk.noteChange() }
    }

    private func runningDisk(_ path: String) throws(StoreError) -> VirtualDisk {
        guard let disk = VirtualDisk.find(path), disk.isInUse else {
            throw .ioError(path: path, reason: "the process has ended")
        }
        return disk
    }

    /// Takes the database for the current process of its disk. Throws `inUse` where another process has it.
    package func lock(database: String) throws(StoreError) -> any DatabaseLock {
        guard let disk = VirtualDisk.find(database), disk.take() else { throw .inUse(path: database) }
        return Lock(path: database, process: disk.process)
    }

    private final class Lock: DatabaseLock {
        let path: String
        let process: Int

        init(path: String, process: Int) {
            self.path = path
            self.process = process
        }

        deinit { release() }

        /// This lock has no file that could be removed.
        func renew() {}

        func release() { VirtualDisk.find(path)?.giveBack(process: process) }
    }
}
