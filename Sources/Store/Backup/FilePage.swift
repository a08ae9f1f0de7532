internal import Glibc

/// One page of an SQLite file (https://sqlite.org/fileformat2.html), and a copy that has only the bytes in use. Any content
/// is safe to parse.
struct FilePage {
    /// What another page says of a page.
    enum Role {
        case tree
        /// `rest`: the bytes of the value in this page and the later ones.
        case overflow(rest: Int)
        case freeTrunk, freeLeaf
    }

    typealias Link = (number: Int, role: Role)

    static let fileHeaderBytes: Int = 100

    private let bytes: [UInt8]
    /// The page with zeros in place of its unused bytes.
    private(set) var kept: [UInt8]
    private var keptCount: Int = 0
    /// The pages that this one refers to.
    private(set) var links: [Link] = []

    /// `bytes` has the usable size of a page. `nil`: the page is damaged.
    init?(_ link: Link, bytes: [UInt8]) {
        self.bytes = bytes
        kept = Array(repeating: 0, count: bytes.count)
        switch link.role {
        case .tree:
            guard keepTree(header: link.number == 1 ? Self.fileHeaderBytes : 0) else { return nil }
        case .overflow(let rest):
            let count: Int = min(rest, bytes.count - 4)
            guard keep(4 + count, at: 0), (integer(4, at: 0) == 0) == (count == rest) else { return nil }
            if count < rest { links.append((integer(4, at: 0), .overflow(rest: rest - count))) }
        case .freeTrunk:
            let count: Int = integer(4, at: 4)
            guard keep(8 + 4 * count, at: 0) else { return nil }
            for index in 0..<count { links.append((integer(4, at: 8 + 4 * index), .freeLeaf)) }
            if integer(4, at: 0) > 0 { links.append((integer(4, at: 0), .freeTrunk)) }
        case .freeLeaf: break
        }
    }

    var hasRemains: Bool { memcmp(bytes, kept, bytes.count) != 0 }

    /// Section 1.6. The page is sound if its used and its free bytes add up.
    private mutating func keepTree(header: Int) -> Bool {
        let kind: UInt8 = bytes[header]
        let isLeaf: Bool = kind == 10 || kind == 13
        let pointers: Int = header + (isLeaf ? 8 : 12)
        let gap: Int = pointers + 2 * integer(2, at: header + 3)
        guard isLeaf || kind == 2 || kind == 5, keep(gap, at: 0) else { return false }
        for pointer in stride(from: pointers, to: gap, by: 2) {
            guard keepCell(at: integer(2, at: pointer), isLeaf: isLeaf, isTable: kind & 1 == 1) else { return false }
        }
        if !isLeaf { links.append((integer(4, at: header + 8), .tree)) }
        let content: Int = integer(2, at: header + 5)
        var freeCount: Int = (content == 0 ? 65_536 : content) - gap + Int(bytes[header + 7])
        var block: Int = integer(2, at: header + 1)
        while block != 0 {
            let next: Int = integer(2, at: block)
            guard keep(4, at: block), next == 0 || next > block else { return false }
            freeCount += integer(2, at: block + 2) - 4
            block = next
        }
        return keptCount + freeCount == bytes.count
    }

    private mutating func keepCell(at start: Int, isLeaf: Bool, isTable: Bool) -> Bool {
        guard let cell = PageCell(at: start, of: bytes, isLeaf: isLeaf, isTable: isTable) else { return false }
        if let child = cell.child { links.append((child, .tree)) }
        if let overflow = cell.overflow { links.append((overflow.number, .overflow(rest: overflow.byteCount))) }
        return keep(max(4, cell.end - start), at: start)
    }

    private mutating func keep(_ count: Int, at start: Int) -> Bool {
        guard start + count <= bytes.count else { return false }
        bytes.withUnsafeBufferPointer {
            kept.replaceSubrange(start..<start + count, with: UnsafeBufferPointer(rebasing: $0[start..<start + count]))
        }
        keptCount += count
        return true
    }

    private func integer(_ count: Int, at start: Int) -> Int { bytes.bigEndian(count, at: start) }
}
