/// A seed at which this node has met no member, although one may be there.
package struct MissingSeed: Hashable, Sendable {
    /// As the configuration has it. For a node that this one knows in another way, its address or its name.
    package let seed: String
    /// The result of the last try; `nil` before the first one has ended.
    package let outcome: SeedJoiner.Outcome?
}

extension SeedJoiner.Outcome {
    /// Whether a node runs there that this one cannot talk to, until the operator corrects a setting.
    var isMismatch: Bool { self == .otherKey || self == .otherTransport }
}
