internal import AutoClusterSyncNode
internal import Keys
internal import Logging
internal import Operations
internal import Store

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
        /// The tokens of each role that collections can name.
        var roles: [String: TokenSource] = [:]
        /// Whether a client's next request may reach another node. Todos are then named by `extern_id` alone.
        var isBalanced = false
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

    var logLevel = Logger.Level.info
    /// The path of the configuration or its key file, if it has a secret and every user of this machine may read it.
    var exposedFile: String?
    /// Settings that are ignored, or that may not mean what their author thinks.
    var warnings: [ConfigurationFault] = []
    var nodeName: String
    var http = HTTP()
    var database = NodeSettings.Database()
    /// `nil`: the node stands alone.
    var cluster: NodeSettings.Cluster?
    /// `nil`: the program does not serve Serf's RPC. Only a member of a cluster does.
    var rpc: RPC?
    var collections: [CollectionDeclaration] = []

    var node: NodeSettings {
        var database = database
        database.collections = collections.map(\.layout)
        return NodeSettings(name: nodeName, database: database, cluster: cluster)
    }

    /// Whether this process has keys or tokens.
    var hasSecrets: Bool {
        rpc?.auth != nil || cluster?.keyring.keys.isEmpty == false || http.tls != nil || http.tokens != nil
            || http.adminTokens != nil || !http.roles.isEmpty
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
}

extension NodeSettings.Cluster {
    static let maximumSeedCount = 256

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
                + "\(open) can read and change all data and stop the node; found neither")
    }
}
