package import ACSReplicatedData
package import Transport

/// The node and the cluster that a backup was made of.
package struct BackupSource: Hashable, Sendable {
    private let nodeID: NodeID
    private let cluster: ClusterIdentity

    /// The source of a running node's backups.
    package init(nodeID: NodeID, cluster: ClusterIdentity) { (self.nodeID, self.cluster) = (nodeID, cluster) }

    /// Reads a few pages of the file, and blocks. `nil`: it is no readable database of a node.
    package static func read(_ name: String) -> BackupSource? {
        guard let path = SystemFiles.resolved(name) else { return nil }
        do throws(StoreError) {
            let connection: Connection = try FileCheck.open(path)
            let id: UInt64 = UInt64(bitPattern: try connection.integer("SELECT node_id FROM node"))
            return try ClusterRecord.read(connection).map { BackupSource(nodeID: NodeID(id), cluster: $0.1) }
        } catch { return nil }
    }

    /// Eight hexadecimal digits that tell clusters apart.
    package var tag: String { String(String((cluster.id ^ cluster.name) | 1 << 63, radix: 16).suffix(8)) }

    /// Whether both are of one cluster. Until a cluster is founded its identity can change, so the node's id counts too.
    package func isSameCluster(as other: Self) -> Bool {
        cluster.isSameCluster(as: other.cluster) || nodeID == other.nodeID && !cluster.isForeign(to: other.cluster)
    }

    /// Whether both are of one database. A new, restored or adopted one has another node id.
    package func isSameDatabase(as other: Self) -> Bool { nodeID == other.nodeID }

    /// Whether both clusters have the same name.
    package func hasClusterName(of other: Self) -> Bool { cluster.name == other.cluster.name }
}
