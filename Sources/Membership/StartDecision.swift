/// How a node starts.
package enum StartDecision: String, Hashable, Sendable {
    /// No other node is there. This node has none to look for, the operator said so, or it has no data and has waited
    /// for others as long as it may.
    case first
    /// Another member is confirmed.
    case joined
    /// All other nodes refuse connections. They may have data that this node lacks.
    case refused
    /// `joinTimeout` has passed, and a node that did not answer may exist. The tries go on.
    case alone
}
