package import ACSReplicatedData
package import Transport

/// An empty database of a founded cluster, which names the cluster's members. Each member starts with an adopted copy.
///
/// The file cannot tell a first start from one after the loss of a disk, so it treats both as the latter. Its roster has a
/// placeholder for each member, which stands for an earlier database of that name. A node is not synced while it misses
/// one, and retires it once it has compared its data with a node of that name.
package struct FirstDatabase: Equatable {
    /// Under another `cluster.name`, a node forgets the members.
    package let clusterName: String
    private let identity: ClusterIdentity

    /// Founds a cluster.
    package init(clusterName: String) {
        let defaults = StoreConfiguration(path: "")
        self.clusterName = clusterName
        identity = defaults.newCluster(defaults.wallClock().milliseconds).named(clusterName).founded
    }

    /// Reads the cluster of a file that `write` has made.
    package init(path: String) throws(StoreError) {
        let file: DatabaseFile = try StampSurvey.existing(path)
        let connection = try Connection(path: file.path, mode: .inspection(isImmutable: true))
        guard let (place, found) = try ClusterRecord.read(connection), found.isFounded else {
            throw .cannotOpen(path: path, reason: "it belongs to no cluster")
        }
        clusterName = place.name
        identity = found
    }

    /// Makes the file, which must not exist. After a throw it may be left. `isFounder`: a node serves on it before it has met a
    /// member, so only the very first start of a cluster may use it.
    package func write(to path: String, members: [String], isFounder: Bool = false) throws(StoreError) {
        var configuration = StoreConfiguration(path: path)
        configuration.place = ClusterPlace(name: clusterName, leads: "")
        configuration.newCluster = { [identity] _ in identity }
        let roster = Roster(
            members: members.map { Roster.Replica(nodeID: Self.placeholder(for: $0, in: identity), name: $0) },
            founder: Self.placeholder(for: "", in: identity))
        let connection = try Connection(path: path, mode: .readWrite)
        try connection.transaction { () throws(StoreError) in
            _ = try Schema.migrate(connection, path: path, newNodeID: configuration.newNodeID)
            try RecordTable.install(connection)
            _ = try ClusterRecord.open(connection, configuration)
            try GCRecord.change(connection) { state in
                state.roster = roster
                if isFounder { state.meeting = .done }
            }
        }
    }

    /// See `ClusterIdentity.placeholder`.
    package static func placeholder(for name: String, in identity: ClusterIdentity) -> NodeID {
        identity.placeholder(for: name)
    }
}
