internal import Glibc

/// The reason why an operator's command has failed. The exit status is 1.
struct CommandFailure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }

    /// The failure of the last call to the system. `action` is a phrase such as `write a.db`.
    static func cannot(_ action: @autoclosure () -> String) -> Self {
        let reason = String(cString: strerror(errno))
        return Self("cannot \(action()): \(reason)")
    }
}
