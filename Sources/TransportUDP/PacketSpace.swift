/// The parts gathered for one packet, and the remaining room.
struct PacketSpace {
    private let capacity: Int
    private var parts: [[UInt8]] = []
    /// The size of the parts and their lengths in a compound, including its header.
    private var used = PacketCodec.compoundHeaderBytes

    init(capacity: Int) {
        self.capacity = capacity
        parts.reserveCapacity(8)
    }

    var partCount: Int { parts.count }

    /// The longest part that still fits. A single part needs no compound.
    var room: Int {
        if parts.isEmpty { return capacity }
        if parts.count == PacketCodec.maxParts { return 0 }
        return max(0, capacity - used - PacketCodec.lengthBytes)
    }

    /// Adds a part if it fits. Returns whether it did.
    mutating func add(_ part: [UInt8]) -> Bool {
        guard part.count <= room, parts.count < PacketCodec.maxParts else { return false }
        parts.append(part)
        used += part.count + PacketCodec.lengthBytes
        return true
    }

    func encoded() -> [UInt8] { PacketCodec.encode(parts) }
}
