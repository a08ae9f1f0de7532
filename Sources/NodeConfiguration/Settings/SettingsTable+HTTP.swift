internal import ACSAPIValues
internal import NIOCore

extension SettingsTable {
    static let http =
        [
            Setting(
                "node.http.host", .httpHost, default: "\"::\"",
                "Address of the REST API. \"::\" is every interface, over IPv4 and IPv6; 0.0.0.0 is IPv4 alone."
            ) { $0.settings.http.host = $1 },
            Setting("node.http.port", flag: "port", .port, default: "8080", "HTTP port; 0 takes any free one.") {
                $0.settings.http.port = $1
            },
            Setting(
                "node.http.allow_open", .flag,
                "true: other machines need no token, unless token or tokens_file is set. Anyone who reaches the API can then read and change "
                    + "all data without access. Default: they need a token, a JWT or a client certificate."
            ) { $0.settings.http.allowsOpen = $1 },
            Setting.list(
                "node.http.allow_clear", upTo: 100, "networks", .clearNetworks,
                "The networks whose clients need no TLS, up to 100, such as [10.0.0.0/24]; true: none does. Default: a token or JWT from "
                    + "another machine counts only over TLS.", \.clearNetworks),
            Setting.list(
                "node.http.hosts", upTo: 100, "names", .clientHost,
                "Further host names by which clients may call this node, up to 100. Addresses, names without a dot, this machine's name, and "
                    + "the names in host, admin, bind_addr and advertise_addr are always allowed. A request to another name gets 421, so that no "
                    + "page in a browser reaches the data by pointing its own name at this node. With API tokens, and over TLS, all names are allowed, "
                    + "except for admin.", \.hosts),
            Setting.list(
                "node.http.cors.origins", upTo: 100, "origins", .origin,
                "Origins whose pages may use the API from a browser, up to 100, such as https://todos.example. Pages of other origins "
                    + "cannot write.", \.origins),
            Setting(
                "node.http.base_path", .basePath,
                "The path under which a proxy shows the API, such as /shop. Links and /docs then have the path, and requests may come "
                    + "with it or without."
            ) { $0.settings.http.basePath = $1 },
            Setting(
                "node.http.balanced", .flag,
                "true: a balancer spreads the requests of one client over the nodes. Tags and cursors of todos then hold on every node, "
                    + "and a request by numeric id is refused. Set it on all nodes. Default: true in a cluster, for a request with a "
                    + "proxy's header such as X-Forwarded-For."
            ) { $0.settings.http.isBalanced = $1 },
            Setting(
                "node.http.admin", .address(ports: 0...UInt16.max, schemes: ["tcp", "http"]),
                "host:port of a second listener for probes and scrapes. It serves only /health/* and /metrics, "
                    + "without TLS and API tokens: bind it where only probes and scrapes reach it. The first listener serves them too."
            ) { $0.settings.http.adminAddress = $1 },
            Setting(
                "node.http.drain", .secondsOrNone, default: "0",
                "Seconds that the node goes on serving after SIGTERM while /health/ready answers 503, so that balancers can turn away first. "
                    + "A second signal ends the wait."
            ) { $0.settings.http.drain = $1 },
            Setting(
                "node.http.tls.cert", .secretsPath, default: "null",
                "The node's certificate. Certificates that lead from it to a root may follow in the file."
            ) { $0.certificate = $1 },
            Setting("node.http.tls.key", .secretsPath, default: "null", "The certificate's key, not encrypted.") {
                $0.certificateKey = $1
            },
            Setting(
                "node.http.tls.client_ca", .secretsPath, default: "null",
                "With this file, clients need a certificate that one of the file's certificates has signed."
            ) { $0.clientCA = $1 },
            Setting(
                "node.http.token", .accessToken, default: "null",
                "The API token that requests have to show: \"Authorization: Bearer TOKEN\". Only /health/live, /health/ready, /client.js and the page / need none, unless a collection or view allows public access: that opens it, and its entry in /api. An API token "
                    + "has 16 to 512 characters of A-Z a-z 0-9 - . _ ~ + /, with = only at the end."
            ) { $0.token = $1 },
            Setting(
                "node.http.tokens_file", .secretsPath, default: "null",
                "A file with up to 100 API tokens, one per line, in place of token. Blank lines and comments with # are ignored. SIGHUP "
                    + "makes the node read the file again."
            ) { $0.tokensFile = $1 },
            Setting(
                "node.http.admin_token", .accessToken, default: "null",
                "The admin token, for the operations below /admin, such as backups. They accept no other token. It also opens every collection. "
                    + "Without one, each start writes a new one to DATABASE-admin-token, where the commands of the node's user find it."
            ) { $0.settings.http.adminTokens = .token($1) },
            Setting(
                "node.http.admin_tokens_file", .secretsPath, default: "null",
                "A file like tokens_file, in place of admin_token."
            ) { $0.settings.http.adminTokens = .file($1) },
        ] + jwt + limits

    private static let limits = [
        Setting(
            "node.http.limits.header_bytes", .bytes(1024...1 << 20), default: "65536",
            "All header fields of a request together: 1024 to 1048576 bytes."
        ) { $0.settings.http.limits.maximumHeaderBytes = $1 },
        Setting(
            "node.http.limits.header_field_bytes", .bytes(1024...1 << 20), default: "16384",
            "One header field: 1024 to 1048576 bytes."
        ) { $0.settings.http.limits.maximumHeaderFieldBytes = $1 },
        Setting("node.http.limits.header_count", .count(16...1000), default: "100", "Header fields: 16 to 1000.") {
            $0.settings.http.limits.maximumHeaderCount = $1
        },
        Setting(
            "node.http.limits.body_bytes", .bytes(1024...16 << 20), default: "65536",
            "A request's body: 1024 to 16777216 bytes. A todo takes 7 KiB at most. /api and imports take at least 8 MiB."
        ) { $0.settings.http.limits.maximumBodyBytes = $1 },
        Setting(
            "node.http.limits.body_timeout", .seconds, default: "30", "Seconds until the body of a request is complete."
        ) { $0.settings.http.limits.bodyTimeout = $1 },
        Setting(
            "node.http.limits.idle_timeout", .seconds, default: "75",
            "Seconds that a connection may be without a request, or a request may stand still. Use more than the balancer in front keeps its "
                + "idle connections, which is mostly 60: else the balancer sends requests on connections that the node is closing."
        ) { $0.settings.http.limits.idleTimeout = TimeAmount($1) },
        Setting(
            "node.http.limits.stall_timeout", .seconds, default: "60",
            "Seconds that a client may take nothing of its answer."
        ) { $0.settings.http.limits.stallTimeout = TimeAmount($1) },
        Setting(
            "node.http.limits.tls_handshake_timeout", .seconds, default: "10",
            "Seconds until a TLS handshake is complete."
        ) { $0.settings.http.limits.handshakeTimeout = TimeAmount($1) },
        Setting(
            "node.http.limits.connections", .count(1...100_000), default: "4096",
            "Connections of all clients: 1 to 100000. One address, or one /64 of IPv6, has a quarter of them at most. When none is left, "
                + "the node closes idle ones; when none is idle, it answers /health, and everything else with 503."
        ) { $0.settings.http.limits.maximumConnections = $1 },
        Setting(
            "node.http.limits.h2_streams", .count(1...1000), default: "100",
            "Concurrent requests on one HTTP/2 connection: 1 to 1000."
        ) { $0.settings.http.limits.maximumStreams = $1 },
    ]
}
