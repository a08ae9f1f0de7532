internal import ACSRuntime
internal import Glibc

/// The pages of a database as its last commit has left them, read without SQLite. The file and its log stay as they are.
/// See https://sqlite.org/fileformat2.html.
final class PageFile {
    /// A file shows the size of its pages within so many bytes.
    private static let sampleBytes: Int = 4 << 20

    private let file: Int32
    /// Negative without a log.
    private let log: Int32
    private var pageBytes: Int = 0
    /// Where the log has the last committed version of a page. Negative numbers stand for the `lostPages`.
    private var logOffsets: [Int: Int] = [:]
    private(set) var usableBytes: Int = 0
    private(set) var pageCount: Int = 0
    /// The first page; `nil`: its header is destroyed.
    private(set) var header: [UInt8]?
    /// The pages of the commits that damage in the log has cut off. They are newer than all others.
    private(set) var lostPages: [Int] = []

    init(_ path: String) throws(StoreError) {
        let file: Int32 = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw .cannotOpen(path: path, reason: systemMessage(errno)) }
        self.file = file
        let log: Int32 = open(path + "-wal", O_RDONLY | O_CLOEXEC)
        self.log = log
        guard log >= 0 || errno == ENOENT else { throw .cannotOpen(path: path + "-wal", reason: systemMessage(errno)) }
        let readLog: LogFrames.Read = { Self.read($0, at: $1, of: log) }
        let frames = LogFrames(readLog)
        logOffsets = frames.offsets
        let start: [UInt8]? =
            logOffsets[1].flatMap { readLog(FilePage.fileHeaderBytes, $0) }
            ?? Self.read(FilePage.fileHeaderBytes, at: 0, of: file)
        let stated: Int? = start.flatMap(Self.pageSize)
        chooseLayout(
            sizes: frames.size.map { [$0.pageBytes] } ?? (stated.map { [$0] } ?? []) + LogFrames.pageSizes,
            reservedBytes: Int(start?[20] ?? 0))
        pageCount = frames.size?.pageCount ?? lseek(file, 0, SEEK_END) / pageBytes
        if stated == pageBytes { header = page(1) }
        for offset in frames.lostOffsets(pageBytes: pageBytes, readLog) {
            let number: Int = -1 - lostPages.count
            lostPages.append(number)
            logOffsets[number] = offset
        }
    }

    deinit {
        close(file)
        if log >= 0 { close(log) }
    }

    /// The usable bytes; `nil`: the file lacks that page, or the disk cannot read it.
    func page(_ number: Int) -> [UInt8]? {
        number != 0 && number <= pageCount ? read(page: number) : nil
    }

    private func read(page number: Int) -> [UInt8]? {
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
        return header.starts(with: "SQLite format 3\0".utf8) && LogFrames.pageSizes.contains(size) ? size : nil
    }

    /// Takes the first layout that gives the most sound pages, since the header may be wrong.
    private func chooseLayout(sizes: [Int], reservedBytes: Int) {
        var best: (pageBytes: Int, usableBytes: Int, soundCount: Int) = (0, 0, -1)
        for size in sizes {
            for usable in reservedBytes == 0 ? [size] : [size, max(480, size - reservedBytes)] {
                pageBytes = size
                usableBytes = usable
                let count: Int = (2...Self.sampleBytes / size).count { number in
                    read(page: number).flatMap { FilePage((number, .tree), bytes: $0) } != nil
                }
                if count > best.soundCount { best = (size, usable, count) }
            }
        }
        pageBytes = best.pageBytes
        usableBytes = best.usableBytes
    }
}
