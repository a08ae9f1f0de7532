/// What the caller of a command has agreed to. Each command that can lose data asks it before its first write.
package struct Consent: Sendable {
    /// The caller accepts the losses.
    package let isForced: Bool
    /// The command writes nothing, and only tells its losses.
    package let isDryRun: Bool

    package init(isForced: Bool, isDryRun: Bool = false) { (self.isForced, self.isDryRun) = (isForced, isDryRun) }

    /// Throws ``NodeError/Code/refused`` unless the command may go on.
    package func check(_ losses: [Loss]) throws(NodeError) {
        guard losses.isEmpty || isForced || isDryRun else { throw NodeError(losses: losses) }
    }
}
