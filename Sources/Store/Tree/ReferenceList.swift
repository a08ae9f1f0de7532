/// The references of one bucket's rows, in no order.
///
/// Each reference is kept as its difference to the one before: zigzag, then LEB128, as in Protocol Buffers. New rows get
/// growing ids, so a reference takes three bytes, however many rows there are.
struct ReferenceList {
    private(set) var bytes: [UInt8] = []
    private var last: Int64 = 0

    init() {}

    /// Takes the `bytes` of another list, and calls `note` with each reference.
    init(_ bytes: [UInt8], _ note: (RowReference) -> Void) {
        self.bytes = bytes
        var last: Int64 = 0
        forEach {
            last = $0.rawValue
            note($0)
        }
        self.last = last
    }

    var isEmpty: Bool { bytes.isEmpty }

    var all: [RowReference] {
        var references: [RowReference] = []
        forEach { references.append($0) }
        return references
    }

    mutating func append(_ reference: RowReference) {
        // An array would double its room, and all lists grow at the same pace.
        if bytes.capacity - bytes.count < 4 { bytes.reserveCapacity(bytes.count + bytes.count / 8 + 8) }
        let difference = reference.rawValue &- last
        var rest = UInt64(bitPattern: difference << 1 ^ difference >> 63)
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(rest))
        last = reference.rawValue
    }

    /// Returns `false` if the reference is not in the list.
    mutating func remove(_ reference: RowReference) -> Bool {
        var others = Self()
        others.bytes.reserveCapacity(bytes.count)
        var isFound = false
        forEach { if $0 == reference { isFound = true } else { others.append($0) } }
        self = others.isEmpty ? Self() : others
        return isFound
    }

    private func forEach(_ body: (RowReference) -> Void) {
        var (reference, value, shift) = (Int64(0), UInt64(0), UInt64(0))
        for byte in bytes {
            value |= UInt64(byte & 0x7f) &<< shift
            shift &+= 7
            guard byte < 0x80 else { continue }
            reference &+= Int64(value >> 1) ^ -Int64(value & 1)
            body(RowReference(rawValue: reference))
            (value, shift) = (0, 0)
        }
    }
}
