internal import ACSCommands
internal import ACSNodeConfiguration
internal import Foundation
internal import Transport

/// One host's `wg0.conf`. It is changed line by line, so the operator's edits stay.
///
/// Each line about a peer ends with `# NAME`. So one `sed` locks a site out. The file has no hooks: comments such as
/// `# Role = hub` tell `TunnelScript` what to do. The lines about a key that is not in use yet end with `# next # NAME`.
struct Tunnel {
    static let fileName: String = "wg0.conf"
    static let port: UInt16 = 51820
    /// In a /24 that other VPNs are unlikely to use.
    static let hubAddress: String = "10.79.46.1"
    static let hubLine: String = "# Role = hub"
    static let clusterPorts: [UInt16] = [Placement.clusterPort, Placement.publishPort]
    private static let siteLine: String = "# Role = site"
    /// The outer packets have at most 1,360 bytes. Mobile links may drop larger ones, and their fragments too.
    private static let mtuLine: String = "MTU = 1280"
    /// The hook by which 0.7.0 made a hub.
    private static let forwarding: String = "PostUp = echo 1 >/proc/sys/net/ipv4/conf/%i/forwarding"

    let host: String
    /// Within the tunnel.
    let address: String
    private let key: WireGuardKey
    /// The key that the host takes once all its peers know it.
    private var nextKey: WireGuardKey?
    private var lines: [String]

    /// Has a new key, and no peer. Sites may reach the `ports` of this host.
    init(host: String, address: String, isHub: Bool, ports: [UInt16]) throws {
        self.host = host
        self.address = address
        key = try WireGuardKey()
        lines = [
            "[Interface]", "PrivateKey = \(key.privateKey)", "Address = \(address)/24", "ListenPort = \(Self.port)",
        ]
        addSettings(isHub: isHub, ports: ports)
    }

    /// Reads a file, and replaces the hooks of 0.7.0. `ports` counts only for such a file.
    init(host: String, text: String, ports: [UInt16]) throws {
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
        let next: String = value(of: "# PrivateKey")
        nextKey = next.isEmpty ? nil : try WireGuardKey(privateKey: next)
        if !isHub, !lines.contains(Self.siteLine) { replaceHooks(ports: ports) }
    }

    var text: String { lines.joined(separator: "\n") + "\n" }

    var isHub: Bool { lines.contains(Self.hubLine) }

    func hasPeer(named name: String) -> Bool { lines.contains("[Peer] # \(name)") }

    /// All addresses of the tunnel.
    var range: String { network + "0/24" }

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
        setPeer(other, routing: other.isHub ? range : other.address + "/32", dials: true)
    }

    /// Whether this file knows a key that `other` has not taken on its host yet.
    func awaitsKey(of other: String) -> Bool { lines.contains { $0.hasSuffix(Self.nextMark(other)) } }

    /// Makes the next key. The present one stays in use until `RolloutScript` replaces it.
    mutating func prepareKey() throws {
        let next = try WireGuardKey()
        nextKey = next
        lines.insert("# PrivateKey = \(next.privateKey)\(Self.nextMark(host))", at: interfaceEnd)
    }

    /// Accepts the next key of a peer too. That key gets the peer's addresses with its first handshake.
    mutating func expectKey(of peer: Self) {
        guard let next = peer.nextKey, !awaitsKey(of: peer.host) else { return }
        let mark: String = " # \(peer.host)"
        guard let start = lines.firstIndex(of: "[Peer]" + mark) else { return }
        // The operator's own lines may lack the mark.
        let section: ArraySlice<String> = lines[(start + 1)...].prefix { !$0.hasPrefix("[") }
        let settings: [String] = section.filter { !$0.isEmpty && !$0.lowercased().hasPrefix("allowedips") }.map {
            if $0.hasPrefix("PublicKey") { return "PublicKey = \(next.publicKey)" }
            return $0.hasSuffix(mark) ? String($0.dropLast(mark.count)) : $0
        }
        lines += (["[Peer]"] + settings).map { $0 + Self.nextMark(peer.host) }
    }

    private static func nextMark(_ host: String) -> String { " # next # \(host)" }

    private var interfaceEnd: Int { lines.firstIndex { $0.hasPrefix("[Peer]") } ?? lines.endIndex }

    private mutating func addSettings(isHub: Bool, ports: [UInt16]) {
        let mtu: [String] = lines.contains { $0.hasPrefix("MTU") } ? [] : [Self.mtuLine]
        let comments: [String] = [
            "# The script 'tunnel' reads the comments that look like settings.", isHub ? Self.hubLine : Self.siteLine,
            "# Ports = " + Set(ports).sorted().map { String($0) }.joined(separator: ", "),
        ]
        lines.insert(contentsOf: mtu + comments, at: interfaceEnd)
    }

    private mutating func replaceHooks(ports: [UInt16]) {
        let wasHub: Bool = lines.contains(Self.forwarding)
        let dials: [String] = lines.filter { $0.hasPrefix("PostUp = (while wg show %i ") }
        lines.removeAll { $0 == Self.forwarding || dials.contains($0) }
        for dial in dials {
            let words: [Substring] = dial.split { $0 == " " || $0 == ";" }
            guard let place = words.firstIndex(of: "endpoint"), place + 1 < words.count, let name = words.last,
                let key = lines.firstIndex(where: { $0.hasPrefix("PublicKey = \(words[place - 1])") })
            else { continue }
            lines.insert("# Endpoint = \(words[place + 1]) # \(name)", at: key + 1)
        }
        addSettings(isHub: wasHub, ports: ports)
    }

    private mutating func setPeer(_ peer: Self, routing addresses: String, dials: Bool) {
        let mark: String = " # \(peer.host)"
        guard !lines.contains(where: { $0.hasPrefix("PublicKey = \(peer.key.publicKey) # ") }) else { return }
        lines.removeAll { $0.hasSuffix(mark) }
        var section: [String] = ["[Peer]", "PublicKey = \(peer.key.publicKey)"]
        let endpoint: String = HostAndPort(host: peer.host, port: Self.port).description
        // With a name as its Endpoint, wg-quick brings nothing up until that name resolves.
        if dials { section.append((PeerAddress(endpoint) == nil ? "# " : "") + "Endpoint = \(endpoint)") }
        section.append("AllowedIPs = \(addresses)")
        // A router forgets a silent connection.
        if dials { section.append("PersistentKeepalive = 25") }
        lines += section.map { $0 + mark }
        expectKey(of: peer)
    }
}
