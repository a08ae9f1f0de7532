internal import ACSRuntime
internal import Glibc

/// The pages of a database as its last commit has left them, read without SQLite. The file and its log stay as they are.
/// See https://sqlite.org/fileformat2.html.
final class PageFile {
    private static let pageSizes: [Int] = (9...16).map { 1 << $0 }
    /// A file without a header shows the size of its pages within so many bytes.
    private static let sampleBytes: Int = 4 << 20
    private static let logHeaderBytes: Int = 32
    private static let frameHeaderBytes: Int = 24

    private let file: Int32
    /// Negative without a log.
    private let log: Int32
    private var pageBytes: Int = 0
    /// Where the log has the last committed version of a page.
    private var logOffsets: [Int: Int] = [:]
    private(set) var usableBytes: Int = 0
    private(set) var pageCount: Int = 0
    /// The first page; `nil`: its header is destroyed.
    private(set) var header: [UInt8]?

    init(_ path: String) throws(StoreError) {
        let file: Int32 = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw .cannotOpen(path: path, reason: systemMessage(errno)) }
        self.file = file
        log = open(path + "-wal", O_RDONLY | O_CLOEXEC)
        guard log >= 0 || errno == ENOENT else { throw .cannotOpen(path: path + "-wal", reason: systemMessage(errno)) }
        readLog()
        if logOffsets.isEmpty {
            pageBytes = Self.read(FilePage.fileHeaderBytes, at: 0, of: file).flatMap(Self.pageSize) ?? likelyPageSize()
            pageCount = lseek(file, 0, SEEK_END) / pageBytes
        }
        usableBytes = pageBytes
        guard let first = page(1), Self.pageSize(inHeader: first) == pageBytes else { return }
        header = first
        usableBytes = max(480, pageBytes - Int(first[20]))
    }

    deinit {
        close(file)
        if log >= 0 { close(log) }
    }

    /// The usable bytes; `nil`: the file lacks that page, or the disk cannot read it.
    func page(_ number: Int) -> [UInt8]? {
        guard number >= 1, number <= pageCount else { return nil }
        if let offset = logOffsets[number] { return Self.read(usableBytes, at: offset, of: log) }
        return Self.read(usableBytes, at: (number - 1) * pageBytes, of: file)
    }

    private static func read(_ count: Int, at offset: Int, of descriptor: Int32) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: count)
        return pread(descriptor, &bytes, count, offset) == count ? bytes : nil
    }

    /// Section 1.3.
    private static func pageSize(inHeader header: [UInt8]) -> Int? {
        let stated: Int = header.bigEndian(2, at: 16)
        let size: Int = stated == 1 ? 65_536 : stated
        return header.starts(with: "SQLite format 3\0".utf8) && pageSizes.contains(size) ? size : nil
    }

    /// The size that gives the most sound pages.
    private func likelyPageSize() -> Int {
        let soundCounts: [(size: Int, count: Int)] = Self.pageSizes.map { size in
            let count: Int = (2...Self.sampleBytes / size).count { number in
                Self.read(size, at: (number - 1) * size, of: file).flatMap { FilePage((number, .tree), bytes: $0) }
                    != nil
            }
            return (size, count)
        }
        return soundCounts.reduce(soundCounts[0]) { $1.count > $0.count ? $1 : $0 }.size
    }

    /// Section 4. The frames count up to the last commit before the first wrong salt or checksum.
    private func readLog() {
        guard let start = Self.read(Self.logHeaderBytes, at: 0, of: log), start.bigEndian(4, at: 0) | 1 == 0x377f_0683,
            case let size = start.bigEndian(4, at: 8), Self.pageSizes.contains(size)
        else { return }
        var checksum = LogChecksum(isBigEndian: start[3] & 1 == 1)
        checksum.add(start[..<24])
        guard checksum.isStated(in: start, at: 24) else { return }
        var uncommitted: [Int: Int] = [:]
        var offset: Int = Self.logHeaderBytes
        while let frame = Self.read(Self.frameHeaderBytes + size, at: offset, of: log) {
            checksum.add(frame[..<8])
            checksum.add(frame[Self.frameHeaderBytes...])
            guard frame[8..<16] == start[16..<24], checksum.isStated(in: frame, at: 16) else { return }
            uncommitted[frame.bigEndian(4, at: 0)] = offset + Self.frameHeaderBytes
            offset += frame.count
            guard case let committedCount = frame.bigEndian(4, at: 4), committedCount > 0 else { continue }
            logOffsets.merge(uncommitted) { $1 }
            uncommitted = [:]
            pageBytes = size
            pageCount = committedCount
        }
    }
}

/// The running checksum of a log: section 4.2.
private struct LogChecksum {
    private let isBigEndian: Bool
    private var first: UInt32 = 0
    private var second: UInt32 = 0

    init(isBigEndian: Bool) { self.isBigEndian = isBigEndian }

    /// Takes a multiple of eight bytes.
    mutating func add(_ bytes: ArraySlice<UInt8>) {
        bytes.withUnsafeBytes { words in
            func word(at offset: Int) -> UInt32 {
                let stored: UInt32 = words.loadUnaligned(fromByteOffset: offset, as: UInt32.self)
                return isBigEndian ? UInt32(bigEndian: stored) : UInt32(littleEndian: stored)
            }
            for offset in stride(from: 0, to: words.count, by: 8) {
                first &+= word(at: offset) &+ second
                second &+= word(at: offset + 4) &+ first
            }
        }
    }

    func isStated(in bytes: [UInt8], at offset: Int) -> Bool {
        bytes.bigEndian(4, at: offset) == Int(first) && bytes.bigEndian(4, at: offset + 4) == Int(second)
    }
}
