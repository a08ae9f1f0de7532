internal import class Foundation.NSLock
internal import Glibc

/// Long sorted lists that were read at one moment, and wait for their readers. They lie in a temporary database, so a slow
/// reader holds neither memory nor a snapshot. That database exists only while there is a list.
///
/// `@unchecked Sendable`: `file` is used under `fileLock` only, and the numbers under `numbersLock`.
final class ListSpool: @unchecked Sendable {
    /// SQLite keeps about so much in its cache, and needs no disk for it.
    private static let cachedBytes: Int64 = 1 << 20
    /// The lists leave this much of the disk free, and as much again as they take.
    private static let spareBytes: Int64 = 32 << 20
    private static let partsPerTidy: Int = 16

    private final class File {
        let connection: Connection
        /// The size of each list.
        var byteCounts: [Int64: Int64] = [:]

        init() throws(StoreError) {
            connection = try Connection(path: "", mode: .readWrite)
            try connection.execute(
                """
                PRAGMA journal_mode = MEMORY; PRAGMA secure_delete = OFF;
                CREATE TABLE parts (list INTEGER, number INTEGER, bytes BLOB, PRIMARY KEY (list, number))
                """)
        }
    }

    private let fileLock: NSLock = NSLock()
    private var file: File?
    private let numbersLock: NSLock = NSLock()
    private var numbers: (last: Int64, living: Set<Int64>) = (0, [])
    private var longNumbers: Set<Int64> = []

    /// The number of a new list without parts. Give it to `end`.
    func begin() -> Int64 {
        numbersLock.withLock {
            numbers.last += 1
            numbers.living.insert(numbers.last)
            return numbers.last
        }
    }

    /// Whether this list may be written for a long time, until `endWriting`. Such lists leave one slow slot to others.
    func admitAsLong(_ list: Int64) -> Bool {
        numbersLock.withLock {
            if longNumbers.count + 1 < ReaderPool.slowCount { longNumbers.insert(list) }
            return longNumbers.contains(list)
        }
    }

    func endWriting(_ list: Int64) { numbersLock.withLock { _ = longNumbers.remove(list) } }

    /// Does not wait for the disk. `tidy` frees the room.
    func end(_ list: Int64) { numbersLock.withLock { _ = numbers.living.remove(list) } }

    /// Throws `diskFull` if the lists would take too much of `directory`, that of temporary files.
    func append(_ part: [UInt8], number: Int, to list: Int64, in directory: String?) throws(StoreError) {
        fileLock.lock()
        defer { fileLock.unlock() }
        if file == nil { file = try File() }
        guard let file else { return }
        let bytes: Int64 = file.byteCounts.values.reduce(Int64(part.count), +)
        guard bytes <= Self.cachedBytes || Self.freeBytes(in: directory) >= Double(bytes + Self.spareBytes) else {
            throw .diskFull(path: directory ?? "a temporary file")
        }
        try Statement("INSERT INTO parts VALUES (?1, ?2, ?3)", on: file.connection)
            .run(list, Int64(number), Blob(bytes: part[...]))
        file.byteCounts[list, default: 0] += Int64(part.count)
    }

    func part(_ number: Int, of list: Int64) throws(StoreError) -> [UInt8] {
        fileLock.lock()
        defer { fileLock.unlock() }
        guard let file else { throw .closed }
        let select = try Statement("SELECT bytes FROM parts WHERE list = ?1 AND number = ?2", on: file.connection)
        try select.bind([list, Int64(number)])
        guard try select.step() else { throw .closed }
        return select.withRawBytes(0) { Array($0) }
    }

    /// Removes a few parts of the lists that have ended. Returns whether there may be more; `false` after a failure.
    func tidy() -> Bool {
        fileLock.lock()
        let opened: File? = file
        // Closing a large file takes time, and needs no lock.
        defer { withExtendedLifetime(opened) { fileLock.unlock() } }
        let living: Set<Int64> = numbersLock.withLock { numbers.living }
        guard let file, file.byteCounts.keys.contains(where: living.contains) else {
            self.file = nil
            return false
        }
        guard let list = file.byteCounts.keys.first(where: { !living.contains($0) }) else { return false }
        let before: Int32 = file.connection.changeCount
        let rows: String = "SELECT rowid FROM parts WHERE list = \(list) LIMIT \(Self.partsPerTidy)"
        guard (try? file.connection.execute("DELETE FROM parts WHERE rowid IN (\(rows))")) != nil else { return false }
        if file.connection.changeCount == before { file.byteCounts[list] = nil }
        return true
    }

    private static func freeBytes(in directory: String?) -> Double {
        var status: statvfs = statvfs()
        guard let directory, statvfs(directory, &status) == 0 else { return 0 }
        return Double(status.f_bavail) * Double(status.f_frsize)
    }
}
