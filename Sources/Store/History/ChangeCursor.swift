internal import ACSReplicatedData
internal import Transport

/// How far a reader has followed the changes of one collection on one node. See DESIGN.md, "The change feed".
///
/// Its text is hexadecimal numbers between hyphens: the properties in their order, the bytes of `listedUpTo` if there is
/// one, and a checksum. The fifth number is unused, and keeps the layout of the cursors that clients hold.
package struct ChangeCursor: Sendable {
    private static let numberCount: Int = 11

    let node: NodeID
    let generation: Int64
    /// The newest row when the cursor was made. The reader may have seen records as that row has left them.
    var head: ChangeFeed.Mark
    /// The reader has the changes up to this place of the history.
    var place: Int64
    /// The digest of the columns with which the reader has got its records.
    var columns: Int64
    /// The reader knows that the records which expire up to here are gone.
    var goneUpTo: ExpiryPlace
    /// It has been told of no expiry after this.
    var aliveAfter: ExpiryPlace
    /// While all records are listed: the last id so far, or an empty text.
    var listedUpTo: String?

    /// Safe in a URL.
    package var text: String {
        let numbers: [Int64] =
            [Int64(bitPattern: node.rawValue), generation, head.place, head.arrival, 0]
            + [place, columns] + Self.numbers(of: goneUpTo) + Self.numbers(of: aliveAfter)
        var parts: [String] = numbers.map { String(UInt64(bitPattern: $0), radix: 16) }
        if let listedUpTo { parts.append(listedUpTo.hexText) }
        return (parts + [Self.checksum(of: parts)]).joined(separator: "-")
    }

    private static func checksum(of parts: [String]) -> String {
        String(UInt32(truncatingIfNeeded: RowChecksum.of(Array(parts.joined(separator: "-").utf8))), radix: 16)
    }

    /// The usual id is the greatest, which becomes 0.
    private static func numbers(of place: ExpiryPlace) -> [Int64] {
        [place.milliseconds, place.id == .max ? 0 : place.id + 1]
    }

    private static func place(_ milliseconds: Int64, _ number: Int64) -> ExpiryPlace {
        ExpiryPlace(milliseconds: milliseconds, id: number == 0 ? .max : number &- 1)
    }
}

extension ChangeCursor {
    /// `nil`: no node has made this text.
    package init?(_ text: String) {
        var parts: [String] = text.split(separator: "-", omittingEmptySubsequences: false).map(String.init)
        guard let checksum = parts.popLast(), checksum == Self.checksum(of: parts) else { return nil }
        var id: String?
        if parts.count == Self.numberCount + 1 {
            guard let found = String(hexText: parts.removeLast()) else { return nil }
            id = found
        }
        let numbers: [Int64] = parts.compactMap { UInt64($0, radix: 16) }.map { Int64(bitPattern: $0) }
        guard parts.count == Self.numberCount, numbers.count == Self.numberCount else { return nil }
        self.init(
            node: NodeID(UInt64(bitPattern: numbers[0])), generation: numbers[1],
            head: ChangeFeed.Mark(place: numbers[2], arrival: numbers[3]),
            place: numbers[5], columns: numbers[6], goneUpTo: Self.place(numbers[7], numbers[8]),
            aliveAfter: Self.place(numbers[9], numbers[10]), listedUpTo: id)
    }
}
