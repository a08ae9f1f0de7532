internal import Keys
internal import Logging
internal import Membership
internal import Store
internal import Transport
internal import TransportKit
internal import Operations

/// All settings of a node: flags override the file, and the file overrides the defaults.
///
/// A value of this type has passed every check. Nothing was opened for writing or created to make it.
struct Settings: Sendable, Equatable {
    struct HTTP: Sendable, Equatable {
        /// A host name or an address, without brackets. `::` is every interface, over IPv4 and IPv6.
        var host = "::"
        /// 0 takes any free port.
        var port: UInt16 = 8080
        /// Further names by which clients may call the node.
        var hosts: [String] = []
        /// Origins whose pages may use the API, as browsers write them.
        var origins: [String] = []
        /// The path under which a proxy shows the API: empty, or such as `/api/todos`.
        var basePath = ""
        /// The address of a second listener for health and metrics, without TLS and tokens. Port 0 takes any free port;
        /// `nil`: there is no second listener.
        var adminAddress: HostAndPort?
        /// After a stop signal, the node goes on serving for this long, and reports that it is not ready.
        var drain: Duration = .zero
        /// `nil`: HTTP without TLS.
        var tls: TLSFiles?
        /// `nil`: requests need no token.
        var tokens: TokenSource?
        /// `nil`: the operations below `/admin` answer only over loopback.
        var adminTokens: TokenSource?
        var limits = HTTPLimits()

        /// The URL of the API at `address`, without a path.
        func url(_ address: some CustomStringConvertible) -> String {
            "\(tls == nil ? "http" : "https")://\(address)"
        }

        /// See `HostAndPort.isLoopback`.
        var isLoopback: Bool { HostAndPort(host: host, port: port).isLoopback }
    }

    /// Paths of PEM files.
    struct TLSFiles: Sendable, Equatable {
        /// The node's certificate, followed by the certificates that lead from it to one that clients know.
        var certificate: String
        /// The private key of the certificate, not encrypted.
        var key: String
        /// The CAs that may sign the certificates of clients; `nil`: clients need no certificate.
        var clientCA: String?
    }

    enum TokenSource: Sendable, Equatable {
        case token(AccessToken)
        /// The path of an `AccessTokenFile`.
        case file(String)
    }

    struct Database: Sendable, Equatable {
        var path = "./todos.db"
        var synchronous = StoreConfiguration.Synchronous.full
        /// Time between rounds of collection, and the least age of a collected tombstone.
        var collectionInterval: Duration = .seconds(10)
    }

    struct Cluster: Sendable, Equatable {
        /// The default if only seeds are given: every interface, with the port that Serf uses.
        static let defaultBindAddress = HostAndPort(host: "::", port: 7946)
        static let maximumSeedCount = 256

        /// Nodes of different names are never members of one cluster.
        var name = ClusterTag.defaultName
        var transport: TransportPlugin
        /// Port 0 takes any free port.
        var bindAddress = defaultBindAddress
        /// The address that other nodes dial, if it differs from `bindAddress`.
        var advertiseAddress: HostAndPort?
        /// The given settings that only `transport` has, by name.
        var transportValues: [String: TransportValue] = [:]
        /// `nil`: the node does not serve Serf's RPC.
        var rpc: RPC?
        /// May be empty, and may name the node itself.
        var seeds: [HostAndPort] = []
        /// If no other node answers, this one begins the cluster instead of waiting for the others.
        var isBootstrap = false
        /// How long a start waits for nodes that do not answer. A node without data also waits for nodes that refuse
        /// connections.
        var joinTimeout: Duration = .seconds(10)
        /// A replica that is down for this long is evicted; `nil`: never.
        var memberRetention: Duration?
        /// How long the first sync may make no progress. After that the node opens without it.
        var syncTimeout: Duration = .seconds(30)
        /// The node is not ready after it has heard no other node for this long; `nil`: there is no such limit.
        var maxStaleness: Duration?
        /// At most one of these two is set. `keyring` combines them.
        var encryptKey: ClusterKey?
        var encryptKeys: [Keyring.Entry]?
        /// `nil`: beside the database.
        var keyringFile: String?
        /// Whether a node without a key may have an address that other machines reach.
        var allowsClear = false

        /// The fault of a cluster that other machines reach and that has no key, unless `allowsClear` permits this.
        var clearFault: ConfigurationFault? {
            let others = transportValues.values.compactMap {
                if case .address(let address) = $0 { address } else { nil }
            }
            guard keyring.acceptsClear, !allowsClear,
                let open = ([bindAddress] + others).first(where: { !$0.isLoopback })
            else { return nil }
            let wanted = encryptKeys == nil ? "a key, such as -keygen makes" : "a list without clear"
            return ConfigurationFault(
                location: encryptKeys == nil ? "cluster.encrypt_key" : "cluster.encrypt_keys",
                message:
                    "expected \(wanted), or cluster.allow_clear: true, with which any host that reaches "
                    + "\(open) can read and change all todos and stop the node; found neither")
        }
    }

    var logLevel = Logger.Level.info
    /// The path of the configuration or its key file, if it has a secret and every user of this machine may read it.
    var exposedFile: String?
    /// Settings that are ignored, or that may not mean what their author thinks.
    var warnings: [ConfigurationFault] = []
    var nodeName: String
    var http = HTTP()
    var database = Database()
    /// `nil`: the node stands alone.
    var cluster: Cluster?

    /// Whether this process has keys or tokens.
    var hasSecrets: Bool {
        if cluster?.rpc?.auth != nil { return true }
        return cluster?.keyring.keys.isEmpty == false || http.tls != nil || http.tokens != nil
            || http.adminTokens != nil
    }
}

extension Settings {
    /// The rules for web pages that use the REST API. The host name is checked only without tokens and TLS. Otherwise a
    /// page that points its own name at this node has no token, or its name is not in the certificate.
    var browserRules: BrowserRules {
        let areNamesChecked = http.tokens == nil && http.tls == nil
        return BrowserRules(
            hosts: areNamesChecked ? ownNames : nil, origins: http.origins, settings: Self.browserSettings)
    }

    /// The rules for the listener for probes. The host name is always checked there, since that listener has neither
    /// tokens nor TLS.
    var adminBrowserRules: BrowserRules { BrowserRules(hosts: ownNames, settings: Self.browserSettings) }

    static let browserSettings = BrowserRules.SettingNames(
        hosts: "node.http.hosts", origins: "node.http.cors.origins")

    /// All host names and addresses that the configuration gives this node.
    private var ownNames: [String] {
        let addresses = [http.adminAddress, cluster?.bindAddress, cluster?.advertiseAddress]
        return http.hosts + [http.host, ConfigurationFile.hostName()] + addresses.compactMap { $0?.host }
    }

    /// The description of the cluster for the database; `nil` for a node that stands alone.
    var place: ClusterPlace? {
        guard let cluster else { return nil }
        return ClusterPlace(
            name: cluster.name, leads: cluster.seeds.map(\.description).sorted().joined(separator: " "))
    }
}
