internal import ACSZMQWire

/// What is on its way over one link and not yet reported as arrived, in both directions. Each frame counts its bytes
/// and `LinkMessage.frameCost`.
struct LinkWindow {
    /// Maximum cost of unicasts and data on their way.
    static let windowBytes = 1024 * 1024
    /// Cost of the arrived frames that makes a report due.
    static let reportBytes = windowBytes / 4

    private var onTheWay = 0
    private var unreported = 0

    /// Whether one more frame of this size may be on its way.
    func hasRoom(for bytes: Int) -> Bool { onTheWay + bytes + LinkMessage.frameCost <= Self.windowBytes }

    mutating func noteSent(cost: Int) { onTheWay += cost }

    /// The other side has reported what arrived.
    mutating func noteReport(_ bytes: UInt32) { onTheWay = max(0, onTheWay - Int(bytes)) }

    /// A frame has arrived with `bytes` bytes behind its channel or flags. Returns the cost
    /// to report, once a report is due.
    mutating func noteArrived(_ bytes: Int) -> UInt32? {
        unreported += bytes + LinkMessage.frameCost
        guard unreported >= Self.reportBytes else { return nil }
        defer { unreported = 0 }
        return UInt32(clamping: unreported)
    }
}
