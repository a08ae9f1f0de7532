/// The frames of a write-ahead log, read without SQLite (https://sqlite.org/fileformat2.html, section 4). They count up to
/// the last commit before the first wrong salt or checksum.
struct LogFrames {
    /// Gives `count` bytes of the log, or `nil`.
    typealias Read = (_ count: Int, _ offset: Int) -> [UInt8]?

    static let pageSizes: [Int] = (9...16).map { 1 << $0 }
    private static let headerBytes: Int = 32
    private static let frameHeaderBytes: Int = 24

    /// Where the log has the last committed version of a page.
    private(set) var offsets: [Int: Int] = [:]
    /// The database as the last commit has left it; `nil`: no commit counts.
    private(set) var size: (pageBytes: Int, pageCount: Int)?
    /// Where the last commit that counts ends.
    private(set) var committedBytes: Int = 0
    /// All frames since the log's last restart have it; `nil`: the header is damaged.
    private var salt: ArraySlice<UInt8>?

    init(_ read: Read) {
        guard let start = read(Self.headerBytes, 0), start.bigEndian(4, at: 0) | 1 == 0x377f_0683,
            case let pageBytes = start.bigEndian(4, at: 8), Self.pageSizes.contains(pageBytes)
        else { return }
        var checksum = LogChecksum(isBigEndian: start[3] & 1 == 1)
        checksum.add(start[..<24])
        guard checksum.isStated(in: start, at: 24) else { return }
        salt = start[16..<24]
        var uncommitted: [Int: Int] = [:]
        var offset: Int = Self.headerBytes
        while let frame = read(Self.frameHeaderBytes + pageBytes, offset) {
            checksum.add(frame[..<8])
            checksum.add(frame[Self.frameHeaderBytes...])
            guard frame[8..<16] == salt, checksum.isStated(in: frame, at: 16) else { return }
            uncommitted[frame.bigEndian(4, at: 0)] = offset + Self.frameHeaderBytes
            offset += frame.count
            guard case let pageCount = frame.bigEndian(4, at: 4), pageCount > 0 else { continue }
            offsets.merge(uncommitted) { $1 }
            uncommitted = [:]
            size = (pageBytes, pageCount)
            committedBytes = offset
        }
    }

    /// Where the pages of the commits lie that damage has cut off. Frames from before the log's last restart are none of
    /// them.
    func lostOffsets(pageBytes: Int, _ read: Read) -> [Int] {
        var salt: ArraySlice<UInt8>? = salt
        var offsets: [Int] = []
        var committedCount: Int = 0
        var offset: Int = max(committedBytes, Self.headerBytes)
        var previous: [UInt8]?
        while let header = read(Self.frameHeaderBytes, offset) {
            // A destroyed frame has any bytes, but two neighbours agree on the salt.
            if salt == nil, header[8..<16] == previous?[8..<16], Set(header[8..<16]).count > 1 { salt = header[8..<16] }
            if header[8..<16] == salt {
                offsets.append(offset + Self.frameHeaderBytes)
                if header.bigEndian(4, at: 4) > 0 { committedCount = offsets.count }
            }
            previous = header
            offset += Self.frameHeaderBytes + pageBytes
        }
        return Array(offsets.prefix(committedCount))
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
