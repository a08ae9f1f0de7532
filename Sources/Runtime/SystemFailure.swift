internal import Glibc

/// A failed call to the system.
package struct SystemFailure: Error, CustomStringConvertible {
    /// The `errno` of the call.
    package let code: Int32
    /// One sentence for the operator.
    package let description: String

    /// A failure that the program has foreseen.
    package init(code: Int32, _ description: String) { (self.code, self.description) = (code, description) }

    /// The failure of the last call. `action` is a phrase such as `write a.db`.
    package init(cannot action: @autoclosure () -> String) {
        let code = errno
        (self.code, description) = (code, "cannot \(action()): \(String(cString: strerror(code)))")
    }
}

extension UnsafeRawBufferPointer {
    /// Writes all bytes. Blocks. `name` is for the error.
    package func write(to descriptor: Int32, named name: String) throws(SystemFailure) {
        var rest = self
        while !rest.isEmpty {
            let count = Glibc.write(descriptor, rest.baseAddress, rest.count)
            guard count >= 0 || errno == EINTR else { throw SystemFailure(cannot: "write \(name)") }
            rest = Self(rebasing: rest.dropFirst(Swift.max(0, count)))
        }
    }
}
