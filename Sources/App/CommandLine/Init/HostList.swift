internal import ACSNodeConfiguration
internal import ArgumentParser
internal import Foundation

/// The values of `--hub` and `--hosts`. Commas part the sites, and `+` joins the hosts of one site.
struct HostList {
    let hub: String?
    let sites: [[String]]

    init(hub: String?, hosts: String?) {
        func bare(_ host: String) -> String { host.trimmingCharacters(in: [" ", "[", "]"]) }
        self.hub = hub.map(bare)
        sites = (hosts?.components(separatedBy: ",") ?? []).map { $0.components(separatedBy: "+").map(bare) }
    }

    /// The hub comes first.
    var all: [String] { (hub.map { [$0] } ?? []) + sites.joined() }

    var hasNeighbours: Bool { sites.contains { $0.count > 1 } }

    /// Whether all nodes run on this machine.
    var isLocal: Bool { all.allSatisfy(Self.isLoopback) }

    static func isLoopback(_ host: String) -> Bool { HostAndPort(host: host, port: 1).isLoopback }

    func validate() throws {
        if let wrong = all.first(where: { !HostAndPort.isHost($0) || $0.hasPrefix("-") }) {
            let option: String = wrong == hub ? "--hub" : "--hosts"
            throw ValidationError(
                "\(option): expected a host name or an address, without user or port, found '\(wrong)'")
        }
        guard Set(all.map { $0.lowercased() }).count == all.count else {
            throw ValidationError("--hosts: expected each host once" + (hub == nil ? "" : ", and not the hub"))
        }
        guard !all.contains(where: Self.isLoopback) || (isLocal && hub == nil) else {
            throw ValidationError("--hosts: other hosts cannot reach a loopback address; name this machine as they do")
        }
    }
}
