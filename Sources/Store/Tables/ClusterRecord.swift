internal import ACSReplicatedData
internal import Transport

/// The row in `cluster`: the cluster that this database belongs to. See DESIGN.md, "Clusters".
enum ClusterRecord {
    /// Reads the identity of the cluster, within the transaction that opens the file. A database without an identity
    /// gets one. Under another name it keeps key and stage, so it joins no cluster that it stayed apart from before. Its
    /// node gets a new id then, since the file may be a copy.
    static func open(
        _ connection: borrowing Connection, _ configuration: StoreConfiguration
    ) throws(StoreError) -> ClusterIdentity {
        guard let (stored, read) = try read(connection) else {
            return try begin(connection, configuration, configuration.place ?? ClusterPlace(name: "", leads: ""))
        }
        var identity = read
        if identity.stage == .begun, try isEmpty(connection) {
            // The older of two identities wins. So an old file without rows would make a node with many rows
            // hash them all anew.
            identity = configuration.newCluster(configuration.wallClock().milliseconds).named(stored.name)
            try write(identity, connection)
        }
        // A node that stands alone for a while keeps its cluster.
        guard let place = configuration.place, place != stored else { return identity }
        // A node that has always stood alone has no cluster yet.
        if place.name != stored.name, !stored.name.isEmpty {
            try Statement("UPDATE node SET node_id = ?1", on: connection).run(configuration.newNodeID().rawValue)
            try GCRecord.forgetMembers(connection)
        }
        try connection.execute("DELETE FROM members")
        try write(place, identity, connection)
        return identity.named(place.name)
    }

    /// Within the caller's transaction.
    static func write(_ identity: ClusterIdentity, _ connection: borrowing Connection) throws(StoreError) {
        try Statement("UPDATE cluster SET made_at = ?1, key0 = ?2, key1 = ?3, stage = ?4", on: connection)
            .run(identity.madeAt, identity.key0, identity.key1, UInt64(identity.stage.rawValue))
    }

    /// `nil`: the database belongs to no cluster.
    static func read(
        _ connection: borrowing Connection
    ) throws(StoreError) -> (ClusterPlace, ClusterIdentity)? {
        let row = try Statement("SELECT name, leads, made_at, key0, key1, stage FROM cluster", on: connection)
        guard try row.step() else { return nil }
        return (
            ClusterPlace(name: row.text(0), leads: row.text(1)),
            ClusterIdentity(
                madeAt: row.unsigned(2), key0: row.unsigned(3), key1: row.unsigned(4),
                stage: ClusterStage(rawValue: UInt8(clamping: row.integer(5))) ?? .begun
            ).named(row.text(0))
        )
    }

    /// Whether the file has neither todos nor deletes.
    private static func isEmpty(_ connection: borrowing Connection) throws(StoreError) -> Bool {
        try !Statement(RowTables.anyRow + " UNION ALL SELECT 1 FROM collection WHERE part = 'floor'", on: connection)
            .run()
    }

    private static func begin(
        _ connection: borrowing Connection, _ configuration: StoreConfiguration, _ place: ClusterPlace
    ) throws(StoreError) -> ClusterIdentity {
        try GCRecord.forgetMembers(connection)
        let identity = configuration.newCluster(configuration.wallClock().milliseconds).named(place.name)
        try write(place, identity, connection)
        return identity
    }

    private static func write(
        _ place: ClusterPlace, _ identity: ClusterIdentity, _ connection: borrowing Connection
    ) throws(StoreError) {
        let insert = try Statement("REPLACE INTO cluster (id, name, leads) VALUES (1, ?1, ?2)", on: connection)
        try insert.run(place.name, place.leads)
        try write(identity, connection)
    }
}
