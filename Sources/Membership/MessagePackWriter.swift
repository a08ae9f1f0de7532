internal import Transport

/// Writes MessagePack values one after another, in the dialect of the specification before 2013 that memberlist sends.
///
/// | value | written as |
/// |---|---|
/// | text and bytes alike | fixraw `a0+n` below 32 bytes, raw16 `da`, raw32 `db`; never str8 `d9`, never bin |
/// | integer | the smallest of `00..7f`, `cc`, `cd`, `ce`, `cf` |
/// | nothing | `c0` |
/// | floating point | `cb` |
/// | map headers | `80+n`, `de`, `df` |
/// | array headers | `90+n`, `dc`, `dd` |
///
/// Integers are big-endian. Map keys are written in the order of the calls. Sort them if equal values must give equal
/// bytes.
package struct MessagePackWriter: Sendable {
    /// The bytes written so far.
    package private(set) var bytes: [UInt8]

    /// Starts after `prefix`, such as a type byte.
    package init(prefix: [UInt8] = []) {
        bytes = []
        // A ping fits. More room would stay unused while the message waits in a queue.
        bytes.reserveCapacity(64)
        bytes += prefix
    }

    /// Writes nil, `c0`.
    package mutating func writeNil() { bytes.append(0xc0) }

    /// Writes `c3` or `c2`.
    package mutating func write(_ value: Bool) { bytes.append(value ? 0xc3 : 0xc2) }

    /// Writes the smallest form that holds `value`.
    package mutating func write(_ value: some UnsignedInteger & FixedWidthInteger) {
        let value = UInt64(value)
        if value < 0x80 {
            bytes.append(UInt8(value))
        } else if let small = UInt8(exactly: value) {
            bytes += [0xcc, small]
        } else if let small = UInt16(exactly: value) {
            writeHead(0xcd, small)
        } else if let small = UInt32(exactly: value) {
            writeHead(0xce, small)
        } else {
            writeHead(0xcf, value)
        }
    }

    /// Writes text as UTF-8 in the raw family.
    package mutating func write(_ text: String) {
        var text = text
        text.withUTF8 { writeRaw($0) }
    }

    /// Writes bytes in the raw family; `nil` as `c0`.
    package mutating func write(_ value: [UInt8]?) {
        if let value { writeRaw(value) } else { writeNil() }
    }

    /// Writes the head of a map with `count` pairs. The caller then writes key, value, key, value.
    package mutating func writeMapHeader(_ count: Int) { writeHeader(count, short: 0x80, long: 0xde) }

    /// Writes the head of an array. The caller then writes `count` values.
    package mutating func writeArrayHeader(_ count: Int) { writeHeader(count, short: 0x90, long: 0xdc) }

    /// Writes all 64 bits.
    package mutating func write(_ value: Double) { writeHead(0xcb, value.bitPattern) }

    /// Appends bytes that are not a MessagePack value, such as a payload whose length was written before.
    package mutating func writeUnframed(_ rest: [UInt8]) { bytes += rest }

    private mutating func writeHeader(_ count: Int, short: UInt8, long: UInt8) {
        if count < 16 {
            bytes.append(short | UInt8(count))
        } else if let count = UInt16(exactly: count) {
            writeHead(long, count)
        } else {
            writeHead(long + 1, UInt32(count))
        }
    }

    private mutating func writeRaw(_ value: some Collection<UInt8>) {
        precondition(value.count <= Int(UInt32.max), "\(value.count) bytes do not fit a raw32")
        if value.count < 32 {
            bytes.append(0xa0 | UInt8(value.count))
        } else if let count = UInt16(exactly: value.count) {
            writeHead(0xda, count)
        } else {
            writeHead(0xdb, UInt32(value.count))
        }
        bytes += value
    }

    private mutating func writeHead<Value: FixedWidthInteger & UnsignedInteger>(_ head: UInt8, _ value: Value) {
        bytes.append(head)
        bytes.append(bigEndian: value)
    }
}
