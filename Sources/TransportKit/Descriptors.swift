internal import ACSRuntime
internal import CACSSockets
internal import Glibc

/// Keeps the last descriptors of the process for members, and for the files and sockets that the node itself must open.
///
/// A process without free descriptors can neither accept nor dial, and some libraries crash. Therefore connections of
/// strangers are closed while a reserve is still free: a quarter of all descriptors, but 256 at most.
package enum Descriptors {
    private static let maxReserve = 256

    /// Whether the process is short of descriptors. The number of the newest descriptor shows it, because the system
    /// always assigns the lowest free number.
    package static func isTight(newest descriptor: CInt) -> Bool {
        let limit = Int(clamping: OpenFiles.limit)
        return limit > 0 && Int(descriptor) >= limit - min(Self.maxReserve, limit / 4)
    }

    /// The same without a new descriptor at hand: opens one and closes it.
    package static var isTight: Bool {
        let descriptor = cs_event()
        guard descriptor >= 0 else { return true }
        defer { close(descriptor) }
        return isTight(newest: descriptor)
    }
}
