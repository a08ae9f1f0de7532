/// An address in the node's settings that the network does not give now. It may come later.
package struct MissingAddress: Error, Hashable, Sendable, CustomStringConvertible {
    /// What is missing.
    package enum Cause: Hashable, Sendable {
        /// The name service does not know the host, or does not answer.
        case unknownName
        /// No interface of this machine has the address.
        case notHere
    }

    /// The full name of the setting.
    let key: String
    let host: String
    let cause: Cause
    /// The sentence that ends a node without data; `nil`: such a node waits too.
    let startFault: String?

    /// `host` is the name or the address as the setting `key` has it.
    package init(key: String, host: String, _ cause: Cause, startFault: String?) {
        self.key = key
        self.host = host
        self.cause = cause
        self.startFault = startFault
    }

    /// Follows the words "waiting for".
    package var description: String {
        switch cause {
        case .unknownName: "the name \(host) in \(key), which does not resolve"
        case .notHere: "the address \(host) in \(key), which this machine does not have"
        }
    }
}
