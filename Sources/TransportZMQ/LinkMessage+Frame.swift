internal import ACSZMQWire
internal import Transport
internal import TransportKit

extension LinkMessage {
    /// Decodes one frame received from libzmq.
    static func result(_ frame: borrowing ZMQFrame) -> Result<Self, WireError> {
        do throws(WireError) { return .success(try decode(frame.bytes)) } catch { return .failure(error) }
    }
}

extension EventSink {
    /// Counts a frame that cannot be used.
    func dropped(_ error: WireError) {
        switch error {
        case .malformed: dropped(DropCause.malformed)
        case .unsupported: dropped(DropCause.unsupported)
        }
    }
}
