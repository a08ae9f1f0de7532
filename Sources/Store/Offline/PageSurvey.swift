/// Tells which pages of a damaged file are in use. A free page may still have deleted and outdated rows, with checksums
/// that fit.
///
/// If the free list is whole, all other pages are in use. Otherwise only the pages below a table's root are known to be.
struct PageSurvey {
    /// The pages whose rows the file had at its last commit, without those that are known to be of other tables.
    private(set) var used: [Int] = []
    /// The pages that may be free.
    private(set) var doubtful: [Int] = []
    /// The tables whose entries in the schema can be read, with their root pages.
    private(set) var roots: [String: Int] = [:]
    /// The same for indexes.
    private var indexRoots: [String: Int] = [:]
    private let free: Set<Int>
    /// The wanted tables whose roots lead only to sound pages.
    private(set) var sound: Set<String> = []

    /// Reads the whole file. `tables`: those whose pages are wanted.
    init(_ file: PageFile, tables: [String]) {
        let all: Range<Int> = 1..<file.pageCount + 1
        let trunks: [[Int]] = all.compactMap { Self.trunk($0, of: file)?.pages }
        var listed: Set<Int>? = Self.freeList(of: file)
        // Zeros in the header pass for an empty list. The pages of the real one are still there.
        if trunks.contains(where: { $0.count > 1 && listed?.contains($0[0]) == false }) { listed = nil }
        let free: Set<Int> = listed ?? Set(trunks.joined())
        self.free = free
        let others: [Int] = all.filter { !free.contains($0) }
        for number in others {
            for row in file.rows(on: number) where row.values.count == 5 && row.begins(with: "ttti") {
                guard case .text(let bytes) = row.values[1], case .integer(let root) = row.values[3] else { continue }
                let name = String(decoding: bytes, as: UTF8.self)
                if row.values[0] == .text(Array("table".utf8)) { roots[name] = root }
                if row.values[0] == .text(Array("index".utf8)) { indexRoots[name] = root }
            }
        }
        var linked: Set<Int> = []
        for table in tables {
            guard let root = roots[table] else { continue }
            if Self.walk(from: root, of: file, avoiding: free, into: &linked) { sound.insert(table) }
        }
        guard listed == nil else {
            // Another program's table may have old copies of rows.
            var foreign: Set<Int> = []
            for (table, root) in roots where !tables.contains(table) {
                _ = Self.walk(from: root, of: file, avoiding: free, into: &foreign)
            }
            used = others.filter { !foreign.contains($0) }
            return
        }
        used = linked.sorted()
        doubtful = others.filter { !linked.contains($0) }
    }

    /// The pages of an index; `nil`: some are damaged.
    func pages(ofIndex name: String, in file: PageFile) -> Set<Int>? {
        var pages: Set<Int> = []
        guard let root = indexRoots[name], Self.walk(from: root, of: file, avoiding: free, into: &pages) else {
            return nil
        }
        return pages
    }

    /// `nil`: the list does not have the length that the file's header states, or that header is destroyed.
    private static func freeList(of file: PageFile) -> Set<Int>? {
        guard let header = file.header else { return nil }
        var free: Set<Int> = []
        var next: Int = header.bigEndian(4, at: 32)
        while next != 0 {
            guard !free.contains(next), let trunk = trunk(next, of: file) else { return nil }
            free.formUnion(trunk.pages)
            next = trunk.next
        }
        return free.count == header.bigEndian(4, at: 36) ? free : nil
    }

    /// A page of the free list, with itself among its pages; `nil`: it cannot be one. See
    /// https://sqlite.org/fileformat2.html, section 1.5.
    private static func trunk(_ number: Int, of file: PageFile) -> (next: Int, pages: [Int])? {
        guard let bytes = file.page(number), case let next = bytes.bigEndian(4, at: 0), next <= file.pageCount,
            case let count = bytes.bigEndian(4, at: 4), count <= bytes.count / 4 - 2
        else { return nil }
        let leaves: [Int] = (0..<count).map { bytes.bigEndian(4, at: 8 + 4 * $0) }
        return leaves.allSatisfy { $0 > 1 && $0 <= file.pageCount } ? (next, [number] + leaves) : nil
    }

    /// Adds the pages of a tree to `linked`. Returns whether all of them are sound.
    private static func walk(from root: Int, of file: PageFile, avoiding free: Set<Int>, into linked: inout Set<Int>)
        -> Bool
    {
        var isSound: Bool = true
        var waiting: [Int] = [root]
        while let number = waiting.popLast() {
            guard number > 0, !free.contains(number), let bytes = file.page(number), linked.insert(number).inserted
            else {
                isSound = false
                continue
            }
            if FilePage((number, .tree), bytes: bytes) == nil { isSound = false }
            waiting += file.children(of: number)
        }
        return isSound
    }
}
