/// The numbers of peers at which engines and plugins change their ways. They must agree on these.
public enum ClusterSize {
    /// Up to this many peers, a node reacts to each change of a member at once. Above, it gathers changes for a moment,
    /// since each reaction costs as much as there are peers. It also expects that some peers take the cluster for large.
    public static let maxPromptPeers = 16

    /// Up to this many peers, a plugin hands each broadcast to all of them, and replication expects the heartbeats of
    /// every peer. Above, the cluster is *large*: a plugin may choose some peers, and the engines pass news on.
    public static let maxDirectPeers = 30
}
