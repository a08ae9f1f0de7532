internal import Glibc

/// The reason why an operator's command has failed. The exit status is 1.
struct CommandFailure: Error, CustomStringConvertible {
    let description: String
    /// The `errno` of a failed call to the system.
    let code: Int32?

    init(_ description: String, code: Int32? = nil) { (self.description, self.code) = (description, code) }

    /// The failure of the last call to the system. `action` is a phrase such as `write a.db`.
    static func cannot(_ action: @autoclosure () -> String) -> Self {
        let code = errno
        return Self("cannot \(action()): \(String(cString: strerror(code)))", code: code)
    }
}
