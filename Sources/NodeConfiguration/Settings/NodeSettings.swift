internal import ACSMembership
package import ACSStore
package import Keys
package import Transport
package import TransportKit

/// The settings of a node. The caller has checked them.
package struct NodeSettings: Sendable {
    /// The store.
    package struct Database: Sendable, Equatable {
        /// The SQLite file. It is created if it is missing.
        package var path = "./todos.db"
        /// When a commit counts as done.
        package var synchronous = StoreConfiguration.Synchronous.full
        /// Time between rounds of garbage collection.
        package var gcInterval: Duration = .seconds(10)
        /// The least age of a collected tombstone.
        package var tombstoneRetention: Duration = .seconds(7 * 86_400)
        /// SQLite may work this long for one page, or for one count.
        package var queryTimeout: Duration = .seconds(2)
        /// The collections that get a table.
        package var collections: [CollectionLayout] = []

        package init() {}
    }

    /// How the node finds other nodes, and talks to them.
    package struct Cluster: Sendable, Equatable {
        /// Nodes of different names are never members of one cluster.
        package var name = ClusterTag.defaultName
        /// The same on all nodes.
        package var transport: TransportPlugin
        /// Port 0 takes any free port. The default is every interface, with the port that Serf uses.
        package var bindAddress = HostAndPort(host: "::", port: 7946)
        /// The address that other nodes dial, if it differs from `bindAddress`.
        package var advertiseAddress: HostAndPort?
        /// The given settings that only `transport` has, by name.
        package var transportValues: [String: TransportValue] = [:]
        /// May be empty, and may name the node itself.
        package var seeds: [HostAndPort] = []
        /// Chooses the timers that have no setting of their own.
        package var profile: NetworkProfile = .lan
        /// The name of the node that passes changes on between sites; `nil`: all nodes talk directly.
        package var hub: String?
        /// This node's site. It counts only with a hub.
        package var site: String?
        /// See `JoinConfiguration.restartTimeout`.
        package var restartTimeout: Duration?
        /// If no other node answers, this one begins the cluster instead of waiting for the others.
        package var isBootstrap = false
        /// How long a start waits for nodes that do not answer. A node without data also waits for nodes that refuse
        /// connections.
        package var joinTimeout: Duration = .seconds(10)
        /// A replica that is down for this long is evicted; `nil`: never.
        package var memberRetention: Duration?
        /// How long the first sync may make no progress. After that the node opens without it.
        package var syncTimeout: Duration = .seconds(30)
        /// The node is not ready after it has heard no other node for this long; `nil`: there is no such limit.
        package var maxStaleness: Duration?
        /// The only key; not together with `encryptKeys`.
        package var encryptKey: ClusterKey?
        /// Several keys: the first one seals.
        package var encryptKeys: [Keyring.Entry]?
        /// `nil`: beside the database.
        package var keyringFile: String?
        /// Whether a node without a key may have an address that other machines reach.
        package var allowsClear = false

        package init(transport: TransportPlugin) { self.transport = transport }

        /// The keys of the configuration. `encryptKeys` must have 1 to 8 different entries.
        package var keyring: Keyring {
            guard let encryptKeys else { return Keyring(key: encryptKey) }
            guard let ring = Keyring(encryptKeys) else {
                preconditionFailure("the keys are \(encryptKeys.map(\.name))")
            }
            return ring
        }
    }

    /// The name of `Cluster.keyringFile` in the configuration.
    package static let keyringFileSetting = "cluster.keyring_file"

    /// Unique in the cluster.
    package let name: String
    /// With the layouts of the collections.
    package let database: Database
    /// `nil`: the node stands alone.
    package let cluster: Cluster?

    /// `name` is unique in the cluster. Without `cluster`, the node stands alone.
    package init(name: String, database: Database, cluster: Cluster?) {
        (self.name, self.database, self.cluster) = (name, database, cluster)
    }
}

/// The value of a setting that only one transport has.
package enum TransportValue: Sendable, Equatable {
    case address(HostAndPort)
    case text(String)
}
