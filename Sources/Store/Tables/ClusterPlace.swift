/// The cluster that the operator starts a node for.
package struct ClusterPlace: Hashable, Sendable {
    /// The cluster's name, in ASCII.
    package var name: String
    /// The seeds, which led to the saved members. With other seeds these members are forgotten. So a copy of a file
    /// does not lead its node to the members that the original knew.
    package var leads: String

    package init(name: String, leads: String) {
        self.name = name
        self.leads = leads
    }
}
