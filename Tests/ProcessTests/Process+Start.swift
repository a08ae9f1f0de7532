import Foundation

extension Process {
    private static let starting = NSLock()

    /// Starts one process at a time. Foundation sees the end of a child by a socket that the child inherits. Another
    /// child that starts in the same moment may inherit that socket too, and then hides the end.
    func start() throws { try Self.starting.withLock { try run() } }
}
