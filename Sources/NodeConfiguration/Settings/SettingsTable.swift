internal import ACSAPIValues
internal import TransportKit

/// All settings of a node, in the order of `configs/reference.yaml`. `make docs` writes that file from this table.
///
/// A new setting is one entry here and one property in `Settings`.
package struct SettingsTable: Sendable {
    /// In the order of the reference file.
    package let settings: [Setting]
    let transports: TransportRegistry

    /// The table with the settings of these transports.
    package init(_ transports: TransportRegistry) {
        self.transports = transports
        settings =
            Self.general + Self.transport(transports) + Self.rpc + Self.older(transports) + Self.http + Self.database
            + Self.backup + Self.cluster(transports) + Self.keys
    }

    /// Explanations of whole sections, for the reference file.
    static let sections: [(key: String, help: String)] = [
        (
            "node.transport",
            "How this node talks to the others. A bind_addr, or a list of seeds below, makes the node part of a cluster. An empty list "
                + "does too: \"seeds: []\". Without either the node stands alone."
        ),
        ("node.http", "The REST API."),
        (
            "node.http.tls",
            "HTTPS, over HTTP/1.1 and HTTP/2, with these PEM files. SIGHUP makes the node read the files again. Without cert and key: "
                + "unencrypted HTTP."
        ),
        (
            "node.http.jwt",
            "JSON Web Tokens of a login service, for collections and views whose access names owner or authenticated."
        ),
        ("node.http.limits", "The most that one client may take. Sizes may have a unit: 64KiB."),
    ]

    private static let general = [
        Setting(
            "log_level", flag: "log-level", .logLevel, default: "info",
            "How much is logged: debug, info, warn or error."
        ) {
            $0.settings.logLevel = $1
        },
        Setting(
            "collections_file", .path,
            "A file with the sections collections and views, which all nodes can share. These may also stand in this file. SIGHUP applies changes."
        ) { $0.collectionsFile = $1 },
        Setting(
            "node.name", flag: "node-name", .nodeName,
            "Name of this node, unique in the cluster: 1 to 128 printable ASCII characters. Default: the host name."
        ) { $0.nodeName = $1 },
        Setting(
            "node.site", .nodeName,
            "With cluster.hub: the name of this node's site, such as a shop. The nodes of one site send each other their changes "
                + "at once. Default: the node is alone at its site."
        ) { $0.cluster.site = $1 },
    ]

    private static func transport(_ transports: TransportRegistry) -> [Setting] {
        [
            Setting(
                "node.transport.kind", flag: "transport", .transport(of: transports),
                default: transports.standard.kind,
                "How nodes talk to each other, the same on all nodes: \(transports.kinds.joined(separator: ", "))."
            ) { $0.transport = $1 },
            Setting(
                "node.transport.bind_addr", flag: "bind-addr",
                .address(ports: 0...UInt16.max, schemes: transports.schemes),
                "Address for the other nodes; turns the cluster on. Port 0 takes any free one. Default, when only seeds are given: "
                    + "\"[::]:7946\", which is every interface, over IPv4 and IPv6."
            ) { $0.bindAddress = $1 },
            Setting(
                "node.transport.advertise_addr", .address(ports: 1...UInt16.max, schemes: transports.schemes),
                "The address that other nodes dial, where that is not bind_addr: behind address translation, or in a container. Default: "
                    + "bind_addr; where that is every interface, the address from which this machine reaches the others."
            ) { $0.cluster.advertiseAddress = $1 },
        ]
            + transports.options.map { option in
                Setting(
                    "node.transport.\(option.name)", flag: option.flag, option.rule(schemes: transports.schemes),
                    option.help
                ) {
                    $0.cluster.transportValues[option.name] = $1
                }
            }
    }

    /// The older settings for the bind address: one for each transport with an older section.
    private static func older(_ transports: TransportRegistry) -> [Setting] {
        transports.plugins.compactMap { plugin in
            plugin.olderSection.map { name in
                Setting(
                    "node.\(name).bind_addr", flag: "\(name)-addr",
                    .address(ports: 0...UInt16.max, schemes: transports.schemes),
                    "The same as \(Self.bindFlag). The older name of node.transport.bind_addr; not both at once."
                ) {
                    $0.olderBindAddress = $1
                    $0.olderTransport = plugin
                }
            }
        }
    }

    static let bindFlag = "-bind-addr"

    private static let database = [
        Setting(
            "node.database.path", flag: "db", .databasePath, default: "./todos.db",
            "Database file. A relative path begins in the directory in which the node was started."
        ) { $0.settings.database.path = $1 },
        Setting(
            "node.database.synchronous", .synchronous, default: "full",
            "full: acknowledged writes survive a power cut. normal: faster; a power cut may take the last writes of this node. The other "
                + "nodes still have them, unless the cut took theirs too."
        ) { $0.settings.database.synchronous = $1 },
        Setting(
            "node.database.collection_interval", .longSeconds, default: "10",
            "Seconds between garbage collections of tombstones, the marks that deletes leave. Give all nodes the same value."
        ) { $0.gcInterval = $1 },
        Setting(
            "node.database.tombstone_retention", .longSeconds, default: "7d",
            "How long a node remembers a delete. Within that time, restored and evicted nodes merge like members. "
                + "Give all nodes the same value: the shortest one counts."
        ) { $0.settings.database.tombstoneRetention = $1 },
        Setting(
            "node.database.query_timeout", .seconds, default: "2",
            "Seconds that a query may work for one page or one count. A query that takes longer gets 503."
        ) { $0.settings.database.queryTimeout = $1 },
        Setting(
            "node.database.force_declarations", .flag, default: "false",
            "true: a reload or a start also takes a change of the node's own declarations that loses data, such as a shorter "
                + "ttl or history. Remove it afterwards. false: the node goes on with the former values, and warns."
        ) { $0.settings.forcesDeclarations = $1 },
    ]

    private static func cluster(_ transports: TransportRegistry) -> [Setting] {
        [
            Setting(
                "cluster.name", .clusterName, default: "default",
                "Name of the cluster: 1 to 64 letters, digits, -, _ and . characters. Nodes of different clusters never become members of "
                    + "one, whatever address or seed leads from one to the other: give each cluster its own name. A database that is started "
                    + "under another cluster's name keeps its data and forgets its members, so a backup of one cluster can start as another."
            ) { $0.cluster.name = $1 },
            Setting.list(
                "cluster.seeds", flag: "seeds", upTo: NodeSettings.Cluster.maximumSeedCount, "addresses",
                .address(ports: 1...UInt16.max, schemes: transports.schemes, isEmptyAbsent: false),
                "Addresses of nodes to join, up to 256: a list of host:port, or one text with commas. One that answers is enough. The node resolves host names again at every "
                    + "attempt, tries again for ever, and skips its own address.", \.seeds),
            Setting(
                "cluster.profile", .profile, default: "lan",
                "lan, or wan for slow or metered links: under a tenth of the idle traffic, and a failure shows after a minute. Unless they "
                    + "are set, wan makes collection_interval 60, sync_timeout 120, and join_timeout 2 for a node with data. A member "
                    + "with data then takes writes within 5 s of its start, and catches up meanwhile."
            ) { $0.cluster.profile = $1 },
            Setting(
                "cluster.hub", .nodeName,
                "The node.name of the hub, the same on all nodes and on the hub itself. A node then exchanges heartbeats and changes "
                    + "only with the hub and its own site, and the hub passes changes on within 5 s. While the hub is away, or a "
                    + "member names none or another, all nodes talk directly. Default: there is no hub."
            ) { $0.cluster.hub = $1 },
            Setting(
                "cluster.declarations", .declarations, default: "shared",
                "shared: the node has the collections and views of its own files until the first apply, and then follows the "
                    + "declarations that apply stores in the cluster. local: it keeps its own, with their rights."
            ) { $0.sharesDeclarations = $1 },
            Setting(
                "cluster.bootstrap", .flag, default: "false",
                "true: no seed has data. If no other node answers within two seconds, this node begins the cluster, and is synced. Use it for "
                    + "the first start of a new cluster, and remove it afterwards. false: a new, empty database waits for a member or all its seeds, "
                    + "since they may hold data. A node without collections serves after join_timeout, but is not synced."
            ) { $0.cluster.isBootstrap = $1 },
            Setting(
                "cluster.join_timeout", .seconds, default: "10",
                "Seconds that a node waits at its start for seeds that do not answer. With the profile wan, a member with data waits 3 at most."
            ) { $0.joinTimeout = $1 },
            Setting(
                "cluster.sync_timeout", .seconds, default: "30",
                "Seconds that the first sync may stand still. Then the node becomes ready, and says that it is not synced. A new node with a part "
                    + "of the data does not become ready."
            ) { $0.syncTimeout = $1 },
            Setting(
                "cluster.member_retention", .longSeconds, default: "null",
                "Seconds after which a member that is down is evicted, so that tombstones no longer wait for it: 7d is a week. The running "
                    + "members must outnumber the failed ones, and be at least half of all. null: only the command evict does that."
            ) { $0.cluster.memberRetention = $1 },
            Setting(
                "cluster.max_staleness", .seconds, default: "null",
                "Seconds without a word from any other member after which the node says that it is not ready, so that balancers avoid it. null: "
                    + "never. The node cannot tell a cut network from dead members: of a cluster of two, the survivor is not ready either. "
                    + "With the profile wan, a node is also not ready while it catches up after its start."
            ) { $0.cluster.maxStaleness = $1 },
            Setting(
                "cluster.encrypt_key", .clusterKey, default: "null",
                "The cluster key, a secret that all nodes share: base64 of 32 bytes. \"auto-cluster-sync -keygen\" makes one. It encrypts and authenticates "
                    + "everything that nodes send each other. An empty value is no key. Without a key a node runs only on loopback addresses, or "
                    + "with allow_clear."
            ) { $0.cluster.encryptKey = $1 },
            Setting(
                "cluster.allow_clear", .flag, default: "false",
                "true: a cluster without a cluster key may listen where other machines reach it. Any host that reaches bind_addr can then read and change "
                    + "all data, and stop nodes. Only for a network of the nodes alone."
            ) { $0.cluster.allowsClear = $1 },
        ]
    }
}
