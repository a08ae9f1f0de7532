internal import ACSCommands

/// The WireGuard network of a cluster with a hub.
struct Tunnels {
    private(set) var hub: Tunnel
    private(set) var sites: [Tunnel] = []
    /// Those that a new host opens to the sites.
    private let ports: [UInt16]

    init(hub: String, ports: [UInt16]) throws {
        self.hub = try Tunnel(host: hub, address: Tunnel.hubAddress, isHub: true, ports: ports)
        self.ports = ports
    }

    /// `nil` if none is a hub.
    init?(_ all: [Tunnel], ports: [UInt16]) {
        guard let hub = all.first(where: \.isHub) else { return nil }
        self.hub = hub
        self.ports = ports
        sites = all.filter { $0.host != hub.host }
    }

    var all: [Tunnel] { [hub] + sites }

    subscript(host: String) -> Tunnel? { all.first { $0.host == host } }

    /// Connects the hosts of one site to the hub and to each other. Some of them may be there already. Their neighbours
    /// belong to the site too, so these forget the key of a replaced machine.
    mutating func connect(_ named: [String]) throws {
        let hosts: [String] = named + sites.filter { site in named.contains(where: site.hasPeer) }.map(\.host)
        for host in hosts where self[host] == nil {
            var site = try Tunnel(host: host, address: try hub.freeAddress(among: all), isHub: false, ports: ports)
            site.dial(hub)
            hub.admit(site)
            sites.append(site)
        }
        let neighbours: [Tunnel] = sites.filter { hosts.contains($0.host) }
        for index in sites.indices where hosts.contains(sites[index].host) {
            for other in neighbours where other.host != sites[index].host { sites[index].dial(other) }
        }
    }

    /// Gives a host its next key, and tells its peers. A renewal that is under way stays as it is.
    mutating func renewKey(of host: String) throws {
        guard var tunnel = self[host], tunnel.isHub || hub.hasPeer(named: host) else {
            throw CommandFailure("--renew: the hub \(hub.host) has no site '\(host)'")
        }
        guard !all.contains(where: { $0.awaitsKey(of: host) && ($0.isHub || hub.hasPeer(named: $0.host)) }),
            !tunnel.awaitsKey(of: host)
        else { return }
        try tunnel.prepareKey()
        let admitted: [Int] = sites.indices.filter { hub.hasPeer(named: sites[$0].host) }
        if tunnel.isHub { hub = tunnel } else { hub.expectKey(of: tunnel) }
        for index in admitted {
            if sites[index].host == host { sites[index] = tunnel } else { sites[index].expectKey(of: tunnel) }
        }
    }

    /// The hosts at the site of this one, which is not the hub.
    func site(of host: String) -> [String] { sites.filter { $0.host == host || $0.hasPeer(named: host) }.map(\.host) }

    /// The addresses of the seeds. A site needs only those that it reaches without a third host.
    func seeds(of host: String, in list: HostList) -> [String] {
        let site: [String]? = list.sites.first { $0.contains(host) }
        return [hub.address] + sites.filter { site?.contains($0.host) ?? true }.map(\.address)
    }
}
