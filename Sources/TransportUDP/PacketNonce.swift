internal import CACSSodium

/// Identifies a sealed packet among all others of its cluster: 24 bytes, big-endian, which the tag also covers.
///
///     start u64    random id of this start of the sender; its first bit is 0
///     count u64    number of the packet within the start, from 1, over all destinations
///     random u64   keeps nonces unique when two copies of a running machine continue from the same state
package struct PacketNonce: Hashable, Sendable {
    static let byteCount = 24

    let start: UInt64
    private(set) var count: UInt64
    private var random: UInt64

    /// The nonce before the first packet of a new start; call `advance` before use.
    package init() { self.init(start: Self.makeRandom() >> 1, count: 0, random: 0) }

    /// A given nonce, for tests with known answers.
    package init(start: UInt64, count: UInt64, random: UInt64) {
        (self.start, self.count, self.random) = (start, count, random)
    }

    /// Reads the nonce at the start of `bytes`, which must have at least 24.
    init(from bytes: ArraySlice<UInt8>) {
        self = bytes.withUnsafeBytes { bytes in
            func word(_ index: Int) -> UInt64 {
                UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: 8 * index, as: UInt64.self))
            }
            return Self(start: word(0), count: word(1), random: word(2))
        }
    }

    /// Writes 24 bytes.
    func write(to bytes: UnsafeMutableRawPointer) {
        bytes.storeBytes(of: start.bigEndian, as: UInt64.self)
        bytes.storeBytes(of: count.bigEndian, toByteOffset: 8, as: UInt64.self)
        bytes.storeBytes(of: random.bigEndian, toByteOffset: 16, as: UInt64.self)
    }

    /// Changes to the nonce of the next packet.
    package mutating func advance() {
        count += 1
        random = Self.makeRandom()
    }

    private static func makeRandom() -> UInt64 {
        var random: UInt64 = 0
        randombytes_buf(&random, MemoryLayout.size(ofValue: random))
        return random
    }
}
