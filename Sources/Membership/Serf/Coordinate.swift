/// A network coordinate in Serf's form. The distance between two coordinates estimates a round trip, in seconds.
///
///     payload of an ack    01, map {Adjustment, Error, Height, Vec: 8 numbers}
package struct Coordinate: Hashable, Sendable {
    /// Serf's VivaldiErrorMax and HeightMin.
    static let maxError = 1.5
    static let minHeight = 1e-5
    /// No part of a valid coordinate is larger, so that every sum stays finite.
    private static let maxSeconds = 1_000.0
    private static let version: UInt8 = 1

    var position = SIMD8<Double>.zero
    /// The time on the node's own link, which every packet takes.
    var height = minHeight
    /// A correction for what a Euclidean space cannot show.
    var adjustment = 0.0
    /// The relative error of recent estimates.
    var error = maxError

    /// The coordinate of a node that has measured nothing.
    package init() {}

    /// Reads the payload of an ack; `nil` if it is invalid.
    package init?(payload: [UInt8]) {
        var reader = MessagePackReader(payload.dropFirst())
        guard payload.first == Self.version, (try? read(&reader)) == true, isValid else { return nil }
    }

    /// The payload of an ack.
    package var payload: [UInt8] { [Self.version] + value.encoded }

    /// The map, which the RPC sends too.
    package var value: MessagePackValue {
        .map([
            "Adjustment": .double(adjustment), "Error": .double(error), "Height": .double(height),
            "Vec": .array(position.indices.map { .double(position[$0]) }),
        ])
    }

    var isValid: Bool {
        [position.length, height, abs(adjustment), error].allSatisfy { $0 >= 0 && $0 <= Self.maxSeconds }
    }

    /// The estimated round trip in seconds.
    func distance(to other: Self) -> Double {
        let adjusted = plainDistance(to: other) + adjustment + other.adjustment
        return adjusted > 0 ? adjusted : plainDistance(to: other)
    }

    /// The distance without the adjustments.
    func plainDistance(to other: Self) -> Double { (position - other.position).length + height + other.height }

    /// Returns whether the map has a position of the right size.
    private mutating func read(_ reader: inout MessagePackReader) throws(MessagePackError) -> Bool {
        var hasPosition = false
        for _ in 0..<(try reader.mapHeader()) {
            switch try reader.string() {
            case "Adjustment": adjustment = try reader.double()
            case "Error": error = try reader.double()
            case "Height": height = try reader.double()
            case "Vec":
                guard try reader.arrayHeader() == position.scalarCount else { return false }
                for index in position.indices { position[index] = try reader.double() }
                hasPosition = true
            default: try reader.skip()
            }
        }
        return hasPosition
    }
}

extension SIMD8<Double> {
    var length: Double { (self * self).sum().squareRoot() }
}
