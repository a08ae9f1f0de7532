internal import Transport

/// The result of the order to leave for good.
package enum RetirementEnd: Hashable, Sendable {
    /// A synced peer has all data, and knows that this node is out. The node may stop.
    case done
    /// No peer runs that could take the data.
    case noHeir
    /// Only this node has its rescued rows.
    case hasRescued
    /// No synced peer has confirmed in time. The node returns to the roster.
    case unconfirmed
}

/// The order to leave for good, while it is carried out.
struct Retirement: Sendable {
    /// When the node gives up; `nil`: it has reported success.
    var deadline: EngineInstant?
    let began: EngineInstant
}
