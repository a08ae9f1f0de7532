internal import CACSSQLite

/// A row of a table or an entry of an index, as a page has it (https://sqlite.org/fileformat2.html, section 2.1).
struct PageRow {
    /// One column.
    enum Value: SQLValue, Equatable {
        case null
        case integer(Int)
        case real(Double)
        case text([UInt8])
        case blob([UInt8])

        /// The first letter of its type.
        var letter: Character {
            switch self {
            case .null: "n"
            case .integer: "i"
            case .real: "r"
            case .text: "t"
            case .blob: "b"
            }
        }

        func bind(to statement: OpaquePointer, at index: Int32) -> Int32 {
            switch self {
            case .null, .blob([]): sqlite3_bind_null(statement, index)
            case .integer(let value): Int64(value).bind(to: statement, at: index)
            case .real(let value): sqlite3_bind_double(statement, index, value)
            case .text(let bytes): bytes.withUnsafeBufferPointer { $0.bindText(to: statement, at: index) }
            case .blob(let bytes): Blob(bytes: bytes[...]).bind(to: statement, at: index)
            }
        }
    }

    /// The sizes of the serial types below 10.
    private static let fixedSizes: [Int] = [0, 1, 2, 3, 4, 6, 8, 8, 0, 0]

    /// `nil` in an index, and in a table `WITHOUT ROWID`.
    let rowID: Int?
    /// An `INTEGER PRIMARY KEY` is null here.
    private(set) var values: [Value] = []

    /// `nil`: the payload is no record.
    init?(_ payload: [UInt8], rowID: Int?) {
        self.rowID = rowID
        var place: Int = 0
        let headerEnd: Int = payload.varint(at: &place)
        guard headerEnd >= place, headerEnd <= payload.count else { return nil }
        var start: Int = headerEnd
        while place < headerEnd {
            let type: Int = payload.varint(at: &place)
            guard type >= 12 || Self.fixedSizes.indices.contains(type) else { return nil }
            let size: Int = type >= 12 ? (type - 12) / 2 : Self.fixedSizes[type]
            guard size <= payload.count - start else { return nil }
            values.append(Self.value(ofType: type, payload[start..<start + size]))
            start += size
        }
    }

    /// Whether the first columns have the types with these letters. A dot stands for any type.
    func begins(with types: String) -> Bool {
        values.count >= types.count && zip(types, values).allSatisfy { $0 == "." || $0 == $1.letter }
    }

    private static func value(ofType type: Int, _ bytes: ArraySlice<UInt8>) -> Value {
        switch type {
        case 0: .null
        case 1...6: .integer(bytes.reduce(bytes[bytes.startIndex] < 0x80 ? 0 : -1) { $0 << 8 | Int($1) })
        case 7: .real(Double(bitPattern: bytes.reduce(0) { $0 << 8 | UInt64($1) }))
        case 8, 9: .integer(type - 8)
        default: type.isMultiple(of: 2) ? .blob(Array(bytes)) : .text(Array(bytes))
        }
    }
}

/// A page of a tree is read cell by cell, so damage in one cell hides no other.
extension PageFile {
    /// The rows that can be read on a page. It has none unless it belongs to a tree.
    func rows(on number: Int) -> [PageRow] {
        guard let page = treePage(number), page.isLeaf || !page.isTable else { return [] }
        return page.cells.compactMap { cell in
            payload(of: cell, in: page.bytes).flatMap { PageRow($0, rowID: page.isTable ? cell.rowID : nil) }
        }
    }

    /// The same for a page of an index; `nil`: some of its entries cannot be read.
    func allRows(on number: Int) -> [PageRow]? {
        let rows: [PageRow] = rows(on: number)
        return rows.count == treePage(number)?.cells.count ? rows : nil
    }

    /// The pages below an inner page.
    func children(of number: Int) -> [Int] {
        guard let page = treePage(number), !page.isLeaf else { return [] }
        return page.cells.compactMap(\.child) + [page.bytes.bigEndian(4, at: page.header + 8)]
    }

    private func treePage(_ number: Int)
        -> (bytes: [UInt8], header: Int, isLeaf: Bool, isTable: Bool, cells: [PageCell])?
    {
        let header: Int = number == 1 ? FilePage.fileHeaderBytes : 0
        guard let bytes = page(number), [2, 5, 10, 13].contains(bytes[header]) else { return nil }
        let isLeaf: Bool = bytes[header] >= 10
        let isTable: Bool = bytes[header] & 1 == 1
        let first: Int = header + (isLeaf ? 8 : 12)
        // The stated number of cells may be damaged. The right one fills the bytes in use exactly.
        var cells: [PageCell] = []
        var rest: Int = Self.cellByteCount(of: bytes, header: header)
        while rest > 0, case let pointer = first + 2 * cells.count, case let start = bytes.bigEndian(2, at: pointer),
            start > pointer, let cell = PageCell(at: start, of: bytes, isLeaf: isLeaf, isTable: isTable)
        {
            cells.append(cell)
            rest -= max(4, cell.end - start)
        }
        if rest != 0 || cells.isEmpty {
            let end: Int = first + 2 * bytes.bigEndian(2, at: header + 3)
            cells = stride(from: first, to: min(end, bytes.count), by: 2).compactMap {
                let start: Int = bytes.bigEndian(2, at: $0)
                return start < end ? nil : PageCell(at: start, of: bytes, isLeaf: isLeaf, isTable: isTable)
            }
        }
        return (bytes, header, isLeaf, isTable, cells)
    }

    /// The size of the content area without its fragments and free blocks (section 1.6).
    private static func cellByteCount(of bytes: [UInt8], header: Int) -> Int {
        let content: Int = bytes.bigEndian(2, at: header + 5)
        var count: Int = bytes.count - (content == 0 ? 65_536 : content) - Int(bytes[header + 7])
        var (last, block): (Int, Int) = (0, bytes.bigEndian(2, at: header + 1))
        while block > last {
            count -= bytes.bigEndian(2, at: block + 2)
            (last, block) = (block, bytes.bigEndian(2, at: block))
        }
        return count
    }

    private func payload(of cell: PageCell, in bytes: [UInt8]) -> [UInt8]? {
        var payload: [UInt8] = Array(bytes[cell.local])
        var (next, rest): (Int, Int) = cell.overflow ?? (0, 0)
        var visited: Set<Int> = []
        while rest > 0 {
            guard visited.insert(next).inserted, let part = page(next) else { return nil }
            let count: Int = min(rest, part.count - 4)
            payload += part[4..<4 + count]
            rest -= count
            next = part.bigEndian(4, at: 0)
        }
        return payload
    }
}
