/// The WireGuard network of a cluster with a hub.
struct Tunnels {
    private(set) var hub: Tunnel
    private(set) var sites: [Tunnel] = []

    init(hub: String) throws { self.hub = try Tunnel(host: hub, address: Tunnel.hubAddress, isHub: true) }

    /// `nil` if none is a hub.
    init?(_ all: [Tunnel]) {
        guard let hub = all.first(where: \.isHub) else { return nil }
        self.hub = hub
        sites = all.filter { $0.host != hub.host }
    }

    var all: [Tunnel] { [hub] + sites }

    subscript(host: String) -> Tunnel? { all.first { $0.host == host } }

    /// Connects the hosts of one site to the hub and to each other. Some of them may be there already. Their neighbours
    /// belong to the site too, so these forget the key of a replaced machine.
    mutating func connect(_ named: [String]) throws {
        let hosts: [String] = named + sites.filter { site in named.contains(where: site.hasPeer) }.map(\.host)
        for host in hosts where self[host] == nil {
            var site = try Tunnel(host: host, address: try hub.freeAddress(among: all), isHub: false)
            site.dial(hub)
            hub.admit(site)
            sites.append(site)
        }
        let neighbours: [Tunnel] = sites.filter { hosts.contains($0.host) }
        for index in sites.indices where hosts.contains(sites[index].host) {
            for other in neighbours where other.host != sites[index].host { sites[index].dial(other) }
        }
    }

    /// The addresses of the seeds. A site needs only those that it reaches without a third host.
    func seeds(of host: String, in list: HostList) -> [String] {
        let site: [String]? = list.sites.first { $0.contains(host) }
        return [hub.address] + sites.filter { site?.contains($0.host) ?? true }.map(\.address)
    }
}
