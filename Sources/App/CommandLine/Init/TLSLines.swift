internal import ACSCommands
internal import Foundation

/// The lines below `node.http` that keep a host's tokens off the network.
struct TLSLines {
    static let tlsLine: String = "    tls: {cert: \(Authority.hostCertificateFile), key: \(Authority.hostKeyFile)}"
    /// That of a node that stands alone, and of all hosts of 0.8.0.
    static let unusedLine: String = "    # " + tlsLine.dropFirst(4)

    /// With a hub, the host's tunnel.
    let tunnel: Tunnel?

    var all: [String] { [Self.tlsLine] + (clearLine.map { [$0] } ?? []) }

    private var clearLine: String? { tunnel.map { "    allow_clear: [\($0.range)] # The tunnel encrypts." } }

    /// Adds the lines whose settings a configuration lacks, and keeps all others. `path` names it in an error.
    ///
    /// A host that has TLS already gets none: its operator has chosen what it admits.
    func added(to configuration: String, path: String) throws -> String {
        var lines: [String] = configuration.components(separatedBy: "\n")
        let node: ArraySlice<String> = lines.drop { !$0.hasPrefix("node:") }.dropFirst()
            .prefix { $0.first?.isLetter != true }
        func has(_ key: String) -> Bool {
            node.contains { line in
                let words: [Substring] = line.prefix { $0 != "#" }.split { " {,\"'".contains($0) }
                return words.contains { $0 == key || $0.hasPrefix(key + ":") }
            }
        }
        guard !has("tls") else { return configuration }
        let missing: [String] = has("allow_clear") ? [Self.tlsLine] : all
        if let place = node.firstIndex(where: { $0.hasPrefix(Self.unusedLine) }) {
            lines.replaceSubrange(place...place, with: missing)
        } else if let place = node.firstIndex(where: { $0.hasPrefix("  http:") }),
            let next = node[(place + 1)...].first(where: { $0.first { $0 != " " }?.isLetter == true }),
            next.prefix(while: { $0 == " " }).count == 4
        {
            lines.insert(contentsOf: missing, at: place + 1)
        } else {
            let settings: [String] = missing.map { $0.trimmingCharacters(in: .whitespaces) }
            throw CommandFailure(
                "\(path): node.http does not have the form that init writes. Add this to it, and run init again:\n"
                    + settings.joined(separator: "\n"))
        }
        return lines.joined(separator: "\n")
    }
}
