package import Transport

/// When and by which node a register was written. Stamps are totally ordered: by time, then by origin.
package struct Stamp: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// When the register was written.
    package let time: HybridTime
    /// The node that wrote it.
    package let origin: NodeID

    /// Earlier than every stamp that a node gives.
    package static let least = Stamp(time: .zero, origin: NodeID(0))

    /// The end of the year 9999. A row with a later stamp is neither written nor accepted, since later writes must
    /// still find later stamps.
    package static let maxMilliseconds: Int64 = 253_402_300_799_999

    package init(time: HybridTime, origin: NodeID) {
        self.time = time
        self.origin = origin
    }

    /// Orders by time, then by origin.
    package static func < (left: Self, right: Self) -> Bool {
        left.time == right.time ? left.origin < right.origin : left.time < right.time
    }

    /// Time and origin, with an at sign between them.
    package var description: String { "\(time)@\(origin)" }
}

extension Stamp {
    /// 16 bytes: the time, then the origin, big-endian.
    func append(to bytes: inout [UInt8]) {
        bytes.append(bigEndian: time.rawValue)
        bytes.append(bigEndian: origin.rawValue)
    }

    init(from reader: inout ByteReader) throws {
        let time = HybridTime(rawValue: try reader.integer())
        self.init(time: time, origin: NodeID(try reader.integer()))
    }
}
