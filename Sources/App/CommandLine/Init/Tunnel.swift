internal import ACSCommands
internal import ACSNodeConfiguration
internal import Foundation
internal import Transport

/// One host's `wg0.conf`. It is changed line by line, so the operator's edits stay.
///
/// Each line about a peer ends with `# NAME`. So one `sed` locks a site out.
struct Tunnel {
    static let fileName: String = "wg0.conf"
    static let port: UInt16 = 51820
    /// In a /24 that other VPNs are unlikely to use.
    static let hubAddress: String = "10.79.46.1"
    private static let forwarding: String = "PostUp = echo 1 >/proc/sys/net/ipv4/conf/%i/forwarding"

    let host: String
    /// Within the tunnel.
    let address: String
    private let key: WireGuardKey
    private var lines: [String]

    /// Has a new key, and no peer.
    init(host: String, address: String, isHub: Bool) throws {
        self.host = host
        self.address = address
        key = try WireGuardKey()
        lines = [
            "[Interface]", "PrivateKey = \(key.privateKey)", "Address = \(address)/24", "ListenPort = \(Self.port)",
        ]
        if isHub { lines.append(Self.forwarding) }
    }

    init(host: String, text: String) throws {
        let lines: [String] = text.trimmingCharacters(in: .newlines).components(separatedBy: "\n")
        func value(of name: String) -> String {
            let line: String = lines.first { $0.hasPrefix(name + " = ") } ?? ""
            return line.dropFirst(name.count + 3).prefix { $0 != "#" }.trimmingCharacters(in: .whitespaces)
        }
        let parts: [String] = value(of: "Address").components(separatedBy: "/")
        guard parts.count == 2, parts[1] == "24", !parts[0].contains(":"), PeerAddress("\(parts[0]):1") != nil else {
            throw CommandFailure("expected a line such as 'Address = \(Self.hubAddress)/24'")
        }
        self.host = host
        self.lines = lines
        address = parts[0]
        key = try WireGuardKey(privateKey: value(of: "PrivateKey"))
    }

    var text: String { lines.joined(separator: "\n") + "\n" }

    var isHub: Bool { lines.contains(Self.forwarding) }

    func hasPeer(named name: String) -> Bool { lines.contains("[Peer] # \(name)") }

    /// The first three numbers of each address, with their dots.
    private var network: String { address.components(separatedBy: ".").dropLast().joined(separator: ".") + "." }

    /// An address in this tunnel that none of the files names.
    func freeAddress(among tunnels: [Self]) throws -> String {
        let words: Set<Substring> = Set(
            tunnels.flatMap(\.lines).flatMap { $0.split { (letter: Character) in " ,/".contains(letter) } })
        guard let number = (1...254).first(where: { !words.contains("\(network)\($0)"[...]) }) else {
            throw CommandFailure("a hub takes at most 253 other hosts")
        }
        return "\(network)\(number)"
    }

    /// For the hub, which waits for a site to call.
    mutating func admit(_ site: Self) { setPeer(site, routing: site.address + "/32", dials: false) }

    /// For a site. All traffic goes to the hub, except that to a host of the same site.
    mutating func dial(_ other: Self) {
        setPeer(other, routing: other.isHub ? network + "0/24" : other.address + "/32", dials: true)
    }

    private mutating func setPeer(_ peer: Self, routing addresses: String, dials: Bool) {
        let mark: String = " # \(peer.host)"
        guard !lines.contains("PublicKey = \(peer.key.publicKey)\(mark)") else { return }
        lines.removeAll { $0.hasSuffix(mark) }
        var section: [String] = ["[Peer]", "PublicKey = \(peer.key.publicKey)", "AllowedIPs = \(addresses)"]
        let endpoint: String = HostAndPort(host: peer.host, port: Self.port).description
        if dials, PeerAddress(endpoint) != nil {
            section.append("Endpoint = \(endpoint)")
        } else if dials {
            // With a name as its Endpoint, wg-quick brings nothing up until that name resolves.
            let set: String = "wg set %i peer \(peer.key.publicKey) endpoint \(endpoint)"
            let loop: String = "while wg show %i && ! WG_ENDPOINT_RESOLUTION_RETRIES=0 \(set); do sleep 5; done"
            let end: Int = lines.firstIndex { $0.hasPrefix("[Peer]") } ?? lines.endIndex
            lines.insert("PostUp = (\(loop)) >/dev/null 2>&1 &\(mark)", at: end)
        }
        // A router forgets a silent connection.
        if dials { section.append("PersistentKeepalive = 25") }
        lines += section.map { $0 + mark }
    }
}
