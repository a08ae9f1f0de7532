internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSRuntime
internal import Foundation
internal import NIOCore
internal import TransportKit

/// The configuration with which Prometheus scrapes all hosts of a directory.
///
/// A job has one token, so each host is a job. Their label `job` is the same, since the alerts group by it. The tokens stand
/// in the file: Prometheus should not read the folders, and takes no file with several tokens.
struct ScrapeFile {
    static let fileName: String = "prometheus.yml"
    private static let firstLine: String = "# init rewrites this file, unless you remove this line."

    let directory: String
    /// `nil` is the node that stands alone.
    let hosts: [String?]
    let tunnels: Tunnels?
    /// The hosts that get a certificate with these changes, which their folders do not show yet.
    let certified: [String]

    /// Reads the hosts' folders, and leaves a file of the operator alone.
    func write(_ changes: inout FileChanges) throws {
        let top = HostFolder(of: nil, in: directory)
        guard try !top.has(Self.fileName) || top.read(Self.fileName).text.hasPrefix(Self.firstLine) else { return }
        var lines: [String] = [Self.firstLine, "# It holds an API token of each host. See docs/metrics.md."]
        if let hub = tunnels?.hub.host { lines.append("# The addresses are the tunnel's: run Prometheus on \(hub).") }
        lines.append("scrape_configs:")
        let admitted: [String?] = hosts.filter { host in
            guard let hub = tunnels?.hub, let host else { return true }
            return host == hub.host || hub.hasPeer(named: host)
        }
        lines += admitted.sorted { $0 ?? "" < $1 ?? "" }.flatMap(job).map { "  " + $0 }
        try changes.replace(top.path + Self.fileName, (lines.joined(separator: "\n") + "\n").utf8)
    }

    private func job(of host: String?) -> [String] {
        let folder = HostFolder(of: host, in: directory)
        let name: String = host ?? "127.0.0.1"
        guard let settings = try? folder.settings() else {
            return ["# \(Self.quoted(name)) is left out: check-config refuses its config.yaml on this machine."]
        }
        let job: String = "auto-cluster-sync-" + (settings.cluster?.name ?? settings.nodeName)
        var lines: [String] = ["- job_name: \(Self.quoted(job + "/" + name))"]
        // Grafana's shortest window for a rate is a minute, and needs two samples.
        lines += tunnels == nil ? ["  scrape_interval: 15s"] : ["  scrape_interval: 30s", "  scrape_timeout: 25s"]
        if let source = settings.http.tokens {
            guard let token = Self.token(of: source, in: folder) else {
                return ["# \(Self.quoted(name)) is left out: its folder lacks its API tokens."]
            }
            lines.append("  authorization: {credentials: \(Self.quoted(String(decoding: token.bytes, as: UTF8.self)))}")
        }
        if certified.contains(name) || settings.http.tls != nil {
            lines += ["  scheme: https", "  tls_config:", "    server_name: \(Self.quoted(name))"]
            let certificate: String = Self.lastPart(of: settings.http.tls?.certificate ?? "")
            if certified.contains(name) || (try? folder.certificate(certificate))?.isOfInit == true {
                lines.append("    ca_file: \(Authority.certificateFile)")
            } else if folder.has(certificate) {
                lines.append("    ca_file: \(Self.quoted((host.map { $0 + "/" } ?? "") + certificate))")
            }
        }
        let target = HostAndPort(host: tunnels?[name]?.address ?? name, port: settings.http.port)
        return lines + [
            "  static_configs:", "    - targets: [\(Self.quoted(target.description))]",
            "      labels: {job: \(Self.quoted(job)), instance: \(Self.quoted(name))}",
        ]
    }

    private static func token(of source: Settings.TokenSource, in folder: HostFolder) -> AccessToken? {
        switch source {
        case .token(let token): token
        case .file(let path): (try? AccessTokenFile.parse(folder.read(lastPart(of: path)).bytes))?.first
        }
    }

    /// A configuration may name a file of its folder by the path that `install` gives it.
    private static func lastPart(of path: String) -> String { path.components(separatedBy: "/").last ?? path }

    /// YAML reads the texts of JSON.
    private static func quoted(_ text: String) -> String { String(buffer: JSONValue.string(text).text) }
}
