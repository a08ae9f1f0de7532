internal import ACSAPIValues
internal import ACSNodeConfiguration

extension Node {
    /// The settings of a node: those of a YAML file, of code, or of both. Code overrides the file, and `nil` leaves a
    /// setting to the file or to its default.
    ///
    /// A bind address or a list of seeds makes the node a member of a cluster. Without them it stands alone.
    public struct Configuration: Sendable {
        /// Unique in the cluster. Default: the host name.
        public var name: String?
        /// The SQLite file. It is created if it is missing; its directory is not.
        public var databasePath: String?
        /// `host:port`, for the other nodes.
        public var bindAddress: String?
        /// `host:port` of nodes to join. All nodes may have the same list.
        public var seeds: [String]?
        /// The collections, by name. Give all nodes the same ones.
        public var collections: [String: Declaration] = [:]
        /// The views, by name.
        public var views: [String: View] = [:]
        /// Any further setting by its key in the file, such as `"cluster.encrypt_key"`. A list has commas.
        public var settings: [String: String] = [:]

        private var path: String?
        private var yaml: String = ""

        /// Settings in code.
        public init(
            name: String? = nil, databasePath: String, bindAddress: String? = nil, seeds: [String]? = nil,
            collections: [String: Declaration] = [:]
        ) {
            (self.name, self.databasePath, self.bindAddress) = (name, databasePath, bindAddress)
            (self.seeds, self.collections) = (seeds, collections)
        }

        /// The file that the program `auto-cluster-sync` takes. The node reads it when it is made.
        public init(file path: String) { self.path = path }

        /// The text of such a file.
        public init(yaml: String) { self.yaml = yaml }

        func resolved(_ transports: TransportRegistry) throws(NodeError) -> Settings {
            var given: GivenSettings = GivenSettings()
            given.yaml = yaml
            given.values = settings.mapValues(JSONValue.string)
            let named: [String: JSONValue?] = [
                "node.name": name.map(JSONValue.string), "node.database.path": databasePath.map(JSONValue.string),
                "node.transport.bind_addr": bindAddress.map(JSONValue.string),
                "cluster.seeds": seeds.map { .array($0.map(JSONValue.string)) },
            ]
            given.values.merge(named.compactMapValues { $0 }) { $1 }
            given.collections = collections.mapValues(\.json)
            given.views = views.mapValues(\.json)
            var resolved: Settings
            do throws(ConfigurationError) {
                resolved = try Settings.resolve(
                    path.map { ["config": $0] } ?? [:], given: given, transports: transports)
            } catch { throw NodeError(.configuration, error.description) }
            resolved.keepsOwnTables = true
            return resolved
        }
    }
}

extension Node.Configuration: CustomReflectable {
    /// Without `settings` and the text of the file, which may have secrets.
    public var customMirror: Mirror {
        Mirror(
            self,
            children: [
                "name": name as Any, "databasePath": databasePath as Any, "bindAddress": bindAddress as Any,
                "seeds": seeds as Any, "collections": collections.keys.sorted(),
            ])
    }
}
