/// Overwrites all bytes of a backup that SQLite does not use. A copy by pages has deleted values in free pages, between
/// cells, and behind the ends of long values.
///
/// `VACUUM` would need room for a further copy and the functions of other programs, and would void the saved tree.
struct PageEraser {
    private let pageBytes: Int
    private let roots: [Int]
    /// By page number.
    private var isVisited: [Bool]
    private var visitedCount: Int = 0
    /// Whether a page without a link is known to be unused. Damage hides links, and the pages of `auto_vacuum` have none.
    private var knowsAllLinks: Bool

    /// Call this after the last write to the file.
    init(_ connection: borrowing Connection) throws(StoreError) {
        pageBytes = Int(try connection.integer("PRAGMA page_size"))
        roots = try connection.texts("SELECT rootpage FROM sqlite_schema WHERE rootpage > 0").compactMap { Int($0) }
        isVisited = Array(repeating: false, count: Int(try connection.integer("PRAGMA page_count")) + 1)
        knowsAllLinks = try connection.integer("PRAGMA auto_vacuum") == 0
    }

    /// No connection may have the file open. Damaged pages stay as they are. Syncs the file.
    mutating func erase(_ file: BackupFile, isCancelled: () -> Bool) throws(StoreError) {
        // https://sqlite.org/fileformat2.html, section 1.3.
        let header: [UInt8] = try read(1, of: file)
        let usableBytes: Int = pageBytes - Int(header[20])
        let firstTrunk: Int = header[32..<36].reduce(0) { $0 << 8 | Int($1) }
        func follow(_ first: FilePage.Link) throws(StoreError) {
            var links: [FilePage.Link] = [first]
            while let link = links.popLast() {
                guard link.number > 0, link.number < isVisited.count, !isVisited[link.number] else {
                    knowsAllLinks = false
                    continue
                }
                links += try visit(link, usableBytes: usableBytes, in: file).reversed()
                guard visitedCount.isMultiple(of: BackupFile.partBytes / pageBytes) else { continue }
                guard !isCancelled() else { throw .cancelled }
                try file.endPart()
            }
        }
        // The trees go first, so a damaged list of free pages cannot erase them.
        for root in [1] + roots { try follow((root, .tree)) }
        if firstTrunk > 0 { try follow((firstTrunk, .freeTrunk)) }
        // The rebuild of a damaged table or index leaves such pages.
        for number in 1..<isVisited.count where knowsAllLinks && !isVisited[number] { try follow((number, .freeLeaf)) }
        try file.endPart()
    }

    private mutating func visit(_ link: FilePage.Link, usableBytes: Int, in file: BackupFile) throws(StoreError)
        -> [FilePage.Link]
    {
        isVisited[link.number] = true
        visitedCount += 1
        guard let page = FilePage(link, bytes: try read(link.number, of: file, count: usableBytes)) else {
            knowsAllLinks = false
            return []
        }
        if page.hasRemains { try file.overwrite(page.kept, at: (link.number - 1) * pageBytes) }
        return page.links
    }

    private func read(_ number: Int, of file: BackupFile, count: Int = FilePage.fileHeaderBytes) throws(StoreError)
        -> [UInt8]
    {
        let bytes: [UInt8] = try file.read(count, at: (number - 1) * pageBytes)
        guard bytes.count == count else { throw .ioError(path: file.path, reason: "it lacks page \(number)") }
        return bytes
    }
}
