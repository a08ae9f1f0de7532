/// Where the parts of one cell lie in a page of a tree (https://sqlite.org/fileformat2.html, section 1.6). Any content
/// is safe to parse.
struct PageCell {
    /// The page to its left; `nil` in a leaf.
    let child: Int?
    /// 0 in an index.
    let rowID: Int
    /// The part of the payload that the page has.
    let local: Range<Int>
    /// The first page with the rest of the payload, and the size of that rest.
    let overflow: (number: Int, byteCount: Int)?

    var end: Int { local.upperBound + (overflow == nil ? 0 : 4) }

    /// `bytes` has the usable size of a page. `nil`: the cell does not end within the page.
    init?(at start: Int, of bytes: [UInt8], isLeaf: Bool, isTable: Bool) {
        child = isLeaf ? nil : bytes.bigEndian(4, at: start)
        var place: Int = isLeaf ? start : start + 4
        let payload: Int = isLeaf || !isTable ? bytes.varint(at: &place) : 0
        rowID = isTable ? bytes.varint(at: &place) : 0
        guard payload >= 0 else { return nil }
        let maxLocal: Int = isTable ? bytes.count - 35 : (bytes.count - 12) * 64 / 255 - 23
        if payload > maxLocal {
            let minLocal: Int = (bytes.count - 12) * 32 / 255 - 23
            let fitting: Int = minLocal + (payload - minLocal) % (bytes.count - 4)
            local = place..<place + (fitting <= maxLocal ? fitting : minLocal)
            overflow = (bytes.bigEndian(4, at: local.upperBound), payload - local.count)
        } else {
            local = place..<place + payload
            overflow = nil
        }
        guard end <= bytes.count else { return nil }
    }
}

/// The integers of SQLite's file format.
extension [UInt8] {
    /// 0 beyond the end.
    func bigEndian(_ byteCount: Int, at start: Int) -> Int {
        start + byteCount <= count ? (start..<start + byteCount).reduce(0) { $0 << 8 | Int(self[$1]) } : 0
    }

    /// Moves `place` behind the number.
    func varint(at place: inout Int) -> Int {
        var value: Int = 0
        for _ in 0..<8 {
            let byte: Int = bigEndian(1, at: place)
            place += 1
            value = value << 7 | byte & 0x7f
            if byte < 0x80 { return value }
        }
        place += 1
        return value << 8 | bigEndian(1, at: place - 1)
    }
}
