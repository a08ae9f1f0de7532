package import ACSAPIValues
internal import ACSStore
internal import Keys
package import Logging

/// All settings of a node: flags override the file, and the file overrides the defaults.
///
/// A value of this type has passed every check. Nothing was opened for writing or created to make it.
package struct Settings: Sendable, Equatable {
    /// The settings below `node.http`.
    package struct HTTP: Sendable, Equatable {
        /// A host name or an address, without brackets. `::` is every interface, over IPv4 and IPv6.
        package var host = "::"
        /// 0 takes any free port.
        package var port: UInt16 = 8080
        /// Further names by which clients may call the node.
        package var hosts: [String] = []
        /// Origins whose pages may use the API, as browsers write them.
        package var origins: [String] = []
        /// The path under which a proxy shows the API: empty, or such as `/api/todos`.
        package var basePath = ""
        /// The address of a second listener for health and metrics, without TLS and tokens. Port 0 takes any free port;
        /// `nil`: there is no second listener.
        package var adminAddress: HostAndPort?
        /// After a stop signal, the node goes on serving for this long, and reports that it is not ready.
        package var drain: Duration = .zero
        /// `nil`: HTTP without TLS.
        package var tls: TLSFiles?
        /// Whether other machines are served like this one; `nil`: the file does not say, so they are not.
        package var allowsOpen: Bool?
        /// The networks from which tokens count without TLS; `nil`: the file does not say, so there are none.
        package var clearNetworks: [AddressRange]?
        /// `nil`: requests from this machine need no token.
        package var tokens: TokenSource?
        /// `nil`: the program makes an admin token at each start.
        package var adminTokens: TokenSource?
        /// The tokens of each role that collections can name.
        package var roles: [String: TokenSource] = [:]
        /// `nil`: no JWT is valid.
        package var jwt: JWT?
        /// Whether a client's next request may reach another node. Todos are then named by `extern_id` alone.
        package var isBalanced: Bool?
        /// The most that clients may take.
        package var limits = HTTPLimits()

        /// The URL of the API at `address`, without a path.
        package func url(_ address: some CustomStringConvertible) -> String {
            "\(tls == nil ? "http" : "https")://\(address)"
        }

        /// See `HostAndPort.isLoopback`.
        package var isLoopback: Bool { HostAndPort(host: host, port: port).isLoopback }
    }

    /// Paths of PEM files.
    package struct TLSFiles: Sendable, Equatable {
        /// The node's certificate, followed by the certificates that lead from it to one that clients know.
        package var certificate: String
        /// The private key of the certificate, not encrypted.
        package var key: String
        /// The CAs that may sign the certificates of clients; `nil`: clients need no certificate.
        package var clientCA: String?
    }

    /// Where tokens come from.
    package enum TokenSource: Sendable, Equatable {
        case token(AccessToken)
        /// The path of an `AccessTokenFile`.
        case file(String)
    }

    /// The least level that the program logs.
    package var logLevel = Logger.Level.info
    /// The path of the configuration or its key file, if it has a secret and every user of this machine may read it.
    package var exposedFile: String?
    /// Settings that are ignored, or that may not mean what their author thinks.
    package var warnings: [ConfigurationFault] = []
    /// The configuration file has nothing but white space.
    package var isFileEmpty: Bool = false
    /// The file says `token: null`.
    package var isOpenOnPurpose: Bool = false
    /// Unique in the cluster.
    package var nodeName: String
    /// The REST API.
    package var http = HTTP()
    /// The store, without the layouts of the collections.
    package var database = NodeSettings.Database()
    /// The backups that the node makes by itself.
    package var backup: Backup = Backup()
    /// `nil`: the node stands alone.
    package var cluster: NodeSettings.Cluster?
    /// `nil`: the program does not serve Serf's RPC. Only a member of a cluster does.
    package var rpc: RPC?
    package var collections: [CollectionDeclaration] = []
    package var views: [CollectionDeclaration] = []
    /// Whether the declarations that `apply` stores in the cluster replace `collections` and `views`.
    package var sharesDeclarations: Bool = true
    /// Whether a reload or a start also takes the changes of `collections` that destroy stored data.
    package var forcesDeclarations: Bool = false
    /// A program's types and routes are made for its own collections. Of shared declarations, it obeys only the rights.
    package var keepsOwnTables: Bool = false
    /// The files that `collections` and `views` were read from.
    package var declarationFiles: [String] = []
    /// Finds the files that `http` names.
    package var locator = FileLocator()

    /// The part that concerns the store and the cluster.
    package var node: NodeSettings {
        var database = database
        database.collections = collections.map(\.layout)
        return NodeSettings(name: nodeName, database: database, cluster: cluster)
    }

    /// Whether this process has keys or tokens.
    package var hasSecrets: Bool {
        rpc?.auth != nil || cluster?.keyring.keys.isEmpty == false || http.tls != nil || http.hasCredentials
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
        let wanted = encryptKeys == nil ? "a cluster key, such as -keygen makes" : "a list without clear"
        return ConfigurationFault(
            location: encryptKeys == nil ? "cluster.encrypt_key" : "cluster.encrypt_keys",
            message:
                "expected \(wanted), or cluster.allow_clear: true, with which any host that reaches "
                + "\(open) can read and change all data and stop the node; found neither")
    }
}
