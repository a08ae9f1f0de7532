internal import Foundation
internal import Transport

/// Faults of a disk. Rates are the share of calls that fail.
package struct DiskFaults: Sendable {
    /// No file can grow.
    package var isFull = false
    /// Share of reads that fail.
    package var failedReads = 0.0
    /// Share of writes that fail.
    package var failedWrites = 0.0
    /// Share of syncs that fail.
    package var failedSyncs = 0.0
    /// The disk reports successful syncs but writes nothing.
    package var ignoresSync = false
    var areFailing: Bool { failedReads > 0 || failedWrites > 0 || failedSyncs > 0 }

    /// A disk without faults.
    package init() {}
}

/// The disk of one machine, in memory. Its number is part of the paths of its files, so that SQLite's calls find it.
///
/// Only the thread of its run may use it.
package final class VirtualDisk {
    private static let lock = NSLock()
    private nonisolated(unsafe) static var lastNumber = 0
    /// Guarded by `lock`.
    private nonisolated(unsafe) static var disks: [Int: Unowned] = [:]

    private struct Unowned { unowned let disk: VirtualDisk }

    private let number: Int
    private var files: [String: VirtualFile] = [:]
    /// Number of files that were ever made.
    private var madeCount: UInt64 = 0
    /// The names that a power cut leaves.
    private var durableFiles: [String: VirtualFile] = [:]
    /// Number of processes that have ended. A file that an earlier process had opened does nothing any more.
    private(set) var process = 0
    /// Whether a process has the database open.
    private(set) var isInUse = false
    /// After this many more changes the process dies, in the middle of its work.
    private var changesLeft: Int?
    private var isUndisturbed = false
    /// The bytes that all processes have written to the files.
    var writtenBytes: Int = 0
    private var generator: SeededGenerator
    package var faults = DiskFaults()

    /// An empty disk. All chance on it follows from `seed`.
    package init(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
        number = Self.lock.withLock {
            Self.lastNumber += 1
            return Self.lastNumber
        }
        Self.lock.withLock { Self.disks[number] = Unowned(disk: self) }
    }

    deinit { Self.lock.withLock { Self.disks[number] = nil } }

    /// The path of the database.
    package var path: String { "/disk-\(number)/todos.db" }

    /// Removes the numbers of disks from the paths in `text`. The numbers count the disks of all runs in this process,
    /// and so would differ when a seed runs again.
    static func unnumbered(_ text: String) -> String {
        let parts = text.components(separatedBy: "/disk-")
        return parts.dropFirst().reduce(parts[0]) { $0 + "/disk" + $1.drop { $0.isASCII && $0.isNumber } }
    }

    /// The disk that a path belongs to.
    static func find(_ path: String) -> VirtualDisk? {
        guard path.hasPrefix("/disk-"), let number = Int(path.dropFirst(6).prefix { $0 != "/" }) else { return nil }
        return lock.withLock { disks[number]?.disk }
    }

    /// Another disk with the same files, all of them durable.
    package func copy(seed: UInt64) -> VirtualDisk {
        let copy = VirtualDisk(seed: seed)
        for (name, file) in files { _ = copy.make(copy.rename(name, from: self), content: file.content) }
        copy.durableFiles = copy.files
        return copy
    }

    private func rename(_ name: String, from other: VirtualDisk) -> String {
        "/disk-\(number)" + name.dropFirst("/disk-\(other.number)".count)
    }

    // MARK: Faults

    /// The process dies, and the files that it has open do nothing from now on. What it has written stays in the page
    /// cache.
    package func endProcess() {
        process += 1
        (isInUse, changesLeft) = (false, nil)
        for file in files.values { file.dropProcess() }
    }

    /// The process dies after this many more changes of files, for example in the middle of a commit.
    package func endProcess(after changes: Int) {
        changesLeft = changes
        if changes == 0 { endProcess() }
    }

    /// The machine loses power. Names and contents that were not synced may survive or not.
    package func cutPower() {
        endProcess()
        for name in Set(files.keys).union(durableFiles.keys).sorted() where files[name] !== durableFiles[name] {
            if chance(0.5) { files[name] = durableFiles[name] }
        }
        durableFiles = files
        for name in files.keys.sorted() { files[name]?.cutPower(&generator) }
    }

    /// Flips one bit of the stored files. `false` where they are empty.
    package func flipBit() -> Bool {
        let sizes = files.keys.sorted().compactMap { name in files[name].map { (file: $0, size: $0.content.count) } }
        let total = sizes.reduce(0) { $0 + $1.size }
        guard total > 0 else { return false }
        var place = Int.random(in: 0..<total, using: &generator)
        for (file, size) in sizes {
            if place < size {
                file.flipBit(place * 8 + Int.random(in: 0..<8, using: &generator))
                return true
            }
            place -= size
        }
        return false
    }

    /// Flips the lowest bit of the last of these bytes in the database file. `false` where the file does not hold them.
    func flipLastBit(of bytes: [UInt8]) -> Bool {
        guard let file = files[path], let end = file.content.firstRange(of: bytes)?.upperBound, end > 0 else {
            return false
        }
        file.flipBit((end - 1) * 8)
        return true
    }

    /// Runs `body` without random faults. For checkers, which are not part of the simulated world.
    func undisturbed<Value>(_ body: () -> Value) -> Value {
        let before = isUndisturbed
        isUndisturbed = true
        defer { isUndisturbed = before }
        return body()
    }

    /// Whether a random fault of this rate strikes now.
    func chance(_ rate: Double) -> Bool {
        rate > 0 && !isUndisturbed && Double.random(in: 0..<1, using: &generator) < rate
    }

    /// A file has changed. This may be the change after which the process dies.
    func noteChange() {
        guard let left = changesLeft else { return }
        changesLeft = left - 1
        if left <= 1 { endProcess() }
    }

    // MARK: Files

    /// The bytes of each file.
    var contents: [[UInt8]] { files.values.map(\.content) }

    func file(_ name: String) -> VirtualFile? { files[name] }

    /// Makes a file. `content` is durable from the start.
    func make(_ name: String, content: [UInt8] = []) -> VirtualFile {
        madeCount += 1
        let file = VirtualFile(content: content, number: madeCount)
        files[name] = file
        return file
    }

    /// `false` where there is no such file.
    func remove(_ name: String, isDurable: Bool) -> Bool {
        guard files.removeValue(forKey: name) != nil else { return false }
        if isDurable { durableFiles = files }
        return true
    }

    /// Gives a file another name, durably.
    func move(_ name: String, to target: String) {
        files[target] = files.removeValue(forKey: name)
        durableFiles = files
        noteChange()
    }

    /// Makes a file durable, and with it all earlier changes of names, as the journal of a file system does. `false`
    /// where the disk fails.
    func sync(_ file: VirtualFile) -> Bool {
        guard !faults.ignoresSync else { return true }
        if chance(faults.failedSyncs) {
            file.failSync(&generator)
            return false
        }
        file.sync()
        durableFiles = files
        return true
    }

    /// Takes the database for a process. `false` where another one has it.
    func take() -> Bool {
        guard !isInUse else { return false }
        isInUse = true
        return true
    }

    func giveBack(process: Int) { if process == self.process { isInUse = false } }
}
