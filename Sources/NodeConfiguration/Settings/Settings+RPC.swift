package import ACSAPIValues

extension Settings {
    /// The listener for Serf's RPC.
    package struct RPC: Sendable, Equatable {
        /// Port 0 takes any free port.
        package var address: HostAndPort
        /// `nil`: clients need no key.
        package var auth: AccessToken?
    }
}

extension SettingsDraft {
    /// The listener for Serf's RPC needs a cluster. It also needs a key if other machines reach it.
    var rpcFault: ConfigurationFault? {
        guard let rpcAddress else { return nil }
        guard bindAddress != nil || seeds != nil else {
            return ConfigurationFault(
                location: "node.transport.rpc_addr",
                message: "expected bind_addr or cluster.seeds with it, found neither")
        }
        guard rpcAuth == nil, !rpcAddress.isLoopback else { return nil }
        return ConfigurationFault(
            location: "node.transport.rpc_auth",
            message: "expected a secret, since any host that reaches \(rpcAddress) could stop the node; found none")
    }
}

extension SettingsTable {
    static let rpc = [
        Setting(
            "node.transport.rpc_addr", .address(ports: 0...UInt16.max),
            "Address for the serf program, such as 127.0.0.1:7373: members, info, monitor, rtt, reachability, leave and "
                + "force-leave. Only for a node of a cluster. An address other than loopback needs rpc_auth. Default: off."
        ) { $0.rpcAddress = $1 },
        Setting(
            "node.transport.rpc_auth", .accessToken, default: "null",
            "The secret that the serf program has to show with -rpc-auth: 16 to 512 characters, as in node.http.token. It "
                + "travels unencrypted."
        ) { $0.rpcAuth = $1 },
    ]
}
