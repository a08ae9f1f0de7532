package import Transport

/// One node sees another as suspected or failed, after a probe of its own or because another node said so.
package struct Verdict: Hashable, Sendable {
    /// Virtual time of the verdict.
    package let at: EngineInstant
    /// Index of the node that judges.
    package let observer: Int
    /// Index of the node that is judged.
    package let member: Int
    /// `true` for failed, `false` for suspected.
    package let hasFailed: Bool
}
