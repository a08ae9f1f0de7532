/// The reason why an operator's command has failed. The exit status is 1.
package struct CommandFailure: Error, CustomStringConvertible {
    /// One or more sentences for the operator.
    package let description: String

    /// A failure with this reason.
    package init(_ description: String) { self.description = description }
}
