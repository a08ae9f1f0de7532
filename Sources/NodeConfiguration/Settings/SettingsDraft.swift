internal import ACSAPIValues
internal import ACSMembership
internal import ACSReplication
internal import Transport
internal import TransportKit

/// Settings while they are being read: the defaults, changed by the file, then by the flags.
package struct SettingsDraft: Sendable, Equatable {
    /// `finished` makes `http.hosts`, `.origins`, `.tls` and `.tokens` and `cluster.seeds`, `.bindAddress` and
    /// `.transport`, and `rpc`, from the properties below.
    var settings = Settings(nodeName: "")
    var cluster: NodeSettings.Cluster

    var nodeName: String?
    var hosts: [String]?
    var origins: [String]?
    var clearNetworks: [[AddressRange]]?
    var certificate: String?
    var certificateKey: String?
    var clientCA: String?
    var token: AccessToken?
    var tokensFile: String?
    var jwt: Settings.JWT = Settings.JWT()
    var views: [ViewSource] = []
    var transport: TransportPlugin?
    var bindAddress: HostAndPort?
    /// The value of the older section of a transport, or of its older flag.
    var olderBindAddress: HostAndPort?
    /// The transport that has this older section.
    var olderTransport: TransportPlugin?
    var rpcAddress: HostAndPort?
    var rpcAuth: AccessToken?
    var seeds: [HostAndPort]?
    /// The defaults of these three depend on the profile.
    var joinTimeout: Duration?
    var syncTimeout: Duration?
    var gcInterval: Duration?
    /// `nil`: the file does not say it.
    var sharesDeclarations: Bool?
    /// The file with the cluster key. `readKeyFile` puts the key into `cluster`.
    var keyFile: String?
    /// The file with the declarations. `readCollectionsFile` puts them into `settings`.
    var collectionsFile: String?
    /// Whether the file holds a key or a token itself, rather than the name of a file with one.
    var isFileSecret = false

    init(transports: TransportRegistry) { cluster = NodeSettings.Cluster(transport: transports.standard) }

    /// The complete settings. A bind address or a list of seeds, even an empty one, makes the node part of a cluster.
    func finished(hostName: String) -> Settings {
        var settings = settings
        settings.nodeName = nodeName ?? hostName
        settings.sharesDeclarations = sharesDeclarations ?? settings.sharesDeclarations
        settings.http.hosts = hosts ?? []
        settings.http.origins = origins ?? []
        settings.http.clearNetworks = clearNetworks.map { Array($0.joined()) }
        if let certificate, let certificateKey {
            settings.http.tls = Settings.TLSFiles(
                certificate: certificate, key: certificateKey, clientCA: clientCA)
        }
        settings.http.tokens = token.map { .token($0) } ?? tokensFile.map { .file($0) }
        settings.http.jwt = jwt.keys == nil ? nil : jwt
        settings.database.gcInterval = gcInterval ?? ReplicationConfiguration(cluster.profile).gcInterval
        guard bindAddress != nil || seeds != nil else { return settings }
        var cluster = cluster
        cluster.transport = transport ?? cluster.transport
        cluster.bindAddress = bindAddress ?? cluster.bindAddress
        cluster.seeds = seeds ?? []
        cluster.joinTimeout = joinTimeout ?? cluster.joinTimeout
        cluster.syncTimeout = syncTimeout ?? ReplicationConfiguration(cluster.profile).syncTimeout
        if joinTimeout == nil {
            cluster.restartTimeout = MembershipConfiguration(cluster.profile).joining.restartTimeout
        }
        settings.rpc = rpcAddress.map { Settings.RPC(address: $0, auth: rpcAuth) }
        settings.cluster = cluster
        return settings
    }
}
