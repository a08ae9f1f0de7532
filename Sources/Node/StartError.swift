internal import Transport

/// The reason why a node did not start.
package struct StartError: Error, CustomStringConvertible {
    /// One sentence for the operator.
    package let description: String

    /// Takes the sentence as it is.
    package init(_ description: String) { self.description = description }

    static func transport(_ error: TransportError) -> Self {
        switch error {
        case .addressInUse(let address): transport(.cannotBind(address, reason: "the address is already in use"))
        case .cannotBind(let address, let reason): Self("cannot listen for the cluster on \(address): \(reason)")
        case .failed(let reason): Self("the transport failed: \(reason)")
        case .invalidConfiguration(let reason): Self("the transport cannot be set up: \(reason)")
        }
    }
}
