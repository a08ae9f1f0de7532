internal import ACSNodeConfiguration
internal import Foundation
internal import Transport

/// The settings in which the hosts of a cluster differ.
struct Placement {
    static let clusterPort: UInt16 = 7946
    static let publishPort: UInt16 = 7947

    let host: String
    /// With a hub, the host's address in the tunnel.
    let tunnelAddress: String?
    let seeds: [HostAndPort]
    /// With a hub, the name of the host's site. The hub has none.
    let site: String?

    /// Many hosts resolve their own name to a loopback address. So a node neither binds nor announces a name.
    var httpHost: String { HostList.isLoopback(host) ? host : "::" }

    /// With a hub, the cluster key alone lets nobody in, since the node listens only in the tunnel.
    var bindHost: String { tunnelAddress ?? httpHost }

    static func seeds(_ hosts: [String]) -> [HostAndPort] { hosts.map { HostAndPort(host: $0, port: clusterPort) } }

    var nameLine: String { "  name: \"\(host)\"" }

    var siteLine: String? { site.map { "  site: \"\($0)\"" } }

    var seedsLine: String { "  seeds: [\(seeds.map { "\"\($0)\"" }.joined(separator: ", "))]" }

    var httpLine: String { "    host: \"\(httpHost)\"" }

    var publishLine: String { "    publish_addr: \"\(HostAndPort(host: bindHost, port: Self.publishPort))\"" }

    var addressLines: [String] {
        let bind: String = "    bind_addr: \"\(HostAndPort(host: bindHost, port: Self.clusterPort))\""
        let own: String = HostAndPort(host: host, port: Self.clusterPort).description
        return bindHost == "::" && PeerAddress(own) != nil ? [bind, "    advertise_addr: \"\(own)\""] : [bind]
    }

    /// Another host's configuration with these settings. All other lines stay.
    func applied(to configuration: String) -> String {
        var section: String = ""
        let lines: [String] = configuration.components(separatedBy: "\n").flatMap { line -> [String] in
            let key: String = String(line.prefix { $0 != ":" })
            if line.first?.isLetter == true { section = key }
            switch (section, key) {
            case ("node", "  name"): return [nameLine] + (siteLine.map { [$0] } ?? [])
            case ("node", "  site") where site != nil: return []
            case ("node", "    bind_addr"): return addressLines
            case ("node", "    advertise_addr"), ("node", "    publish_advertise_addr"): return []
            case ("node", "    publish_addr"): return [publishLine]
            case ("node", "    host") where HostList.isLoopback(host): return [httpLine]
            case ("cluster", "  seeds"): return [seedsLine]
            default: return [line]
            }
        }
        return lines.joined(separator: "\n")
    }
}
