internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSRuntime
internal import ArgumentParser
internal import Foundation

/// How a command reaches a running node.
struct NodeOptions: ParsableArguments {
    static let defaultURL = "http://localhost:8080"
    static let variable = "AUTO_CLUSTER_SYNC_URL"
    /// The options below. Each takes a value, and may stand before the command.
    static let names: Set<Substring> = ["url", "port", "token-file", "cacert", "cert", "key", "timeout"]

    @Option(
        name: CommandLineNames.both("url"),
        help: ArgumentHelp(
            "The REST API of the node; the scheme may be left out. (default: $\(variable), else the node of "
                + "\(PackagedService.configuration) with its tokens, else \(defaultURL))",
            valueName: "url"))
    var givenURL: String?

    @Option(name: CommandLineNames.both("port"), help: "Short for --url localhost:<port>.")
    var port: UInt16?

    @Option(
        name: CommandLineNames.both("token-file"),
        help: ArgumentHelp(
            "A file with the token: an API token for todos, either kind for status and records, else an admin token. "
                + "A node's user needs none for the admin token that the node has made.",
            valueName: "file"),
        completion: .file())
    var tokenFile: String?

    @Option(
        name: CommandLineNames.both("cacert"),
        help: ArgumentHelp(
            "Trust only these certificates. (default: the system's, and ca.pem beside --token-file)", valueName: "file"),
        completion: .file())
    var authorities: String?

    @Option(
        name: CommandLineNames.both("cert"),
        help: ArgumentHelp("A client certificate, for a node with client_ca.", valueName: "file"), completion: .file())
    var certificate: String?

    @Option(
        name: CommandLineNames.both("key"), help: ArgumentHelp("The TLS key of --cert.", valueName: "file"),
        completion: .file())
    var key: String?

    @Option(
        name: CommandLineNames.both("timeout"),
        help: ArgumentHelp("Give up when the node is silent for this long, such as 30 or 5m.", valueName: "seconds"),
        transform: { Quantity.seconds($0).flatMap { Int64(exactly: $0.rounded(.up)) } ?? 0 })
    var timeoutSeconds: Int64 = 60

    /// With a scheme, and without a final slash.
    var url: String { host?.url ?? completedURL }

    /// Whether neither the command line nor the environment names a node.
    var namesNoNode: Bool { givenURL == nil && port == nil && Environment[Self.variable] == nil }

    /// This host's service, if the command is meant for it.
    var host: HostNode? { namesNoNode ? HostNode.current : nil }

    private var completedURL: String {
        var url = chosenURL
        if UInt16(url) != nil { url = ":" + url }
        if url.hasPrefix(":") { url = "localhost" + url }
        if !url.contains("://") { url = (wantsTLS(to: url) ? "https://" : "http://") + url }
        while url.hasSuffix("/") { url.removeLast() }
        let scheme = url.prefix { $0 != ":" }
        return scheme.lowercased() + url.dropFirst(scheme.count)
    }

    /// For a URL without a scheme. A user who names certificates wants TLS. So does one who has the authority of another
    /// machine beside its tokens.
    private func wantsTLS(to url: String) -> Bool {
        guard authorities == nil, certificate == nil else { return true }
        let name: String = (URLComponents(string: "http://" + url)?.host ?? "").filter { !"[]".contains($0) }
        return authorityBesideTokens != nil && !HostAndPort(host: name, port: 1).isLoopback
    }

    /// For a URL without a port, at which nobody answers. Empty, or begins with a line end.
    var portAdvice: String {
        guard host == nil, var parts = URLComponents(string: url), parts.port == nil else { return "" }
        let triedPort: Int = parts.scheme == "https" ? 443 : 80
        parts.port = URLComponents(string: Self.defaultURL)?.port
        return "\nA URL without a port means port \(triedPort). For a node's usual port, try --url \(parts)"
    }

    /// For a connection without TLS that ends before an answer, as one to a port with TLS does. Empty, or begins with a
    /// line end.
    var schemeAdvice: String {
        guard host == nil, url.hasPrefix("http:") else { return "" }
        return "\nIf the node has TLS, use --url https\(url.dropFirst("http".count))"
    }

    /// The file `ca.pem` in the folder of `--token-file`, where `init` puts it. A folder such as /tmp is open to all, so
    /// the file must belong to the owner of the tokens, to this user, or to root.
    var authorityBesideTokens: String? {
        guard host == nil, let tokens = tokenFile.map(Environment.expandingHome) else { return nil }
        let path: String = String(tokens.reversed().drop { $0 != "/" }.reversed()) + "ca.pem"
        var (tokensStatus, status) = (stat(), stat())
        guard stat(tokens, &tokensStatus) == 0, stat(path, &status) == 0 else { return nil }
        return [tokensStatus.st_uid, geteuid(), 0].contains(status.st_uid) ? path : nil
    }

    /// Whether the command line names a node other than the default one.
    var namesAnotherNode: Bool { (givenURL != nil || port != nil) && url != Self.defaultURL }

    private var chosenURL: String { givenURL ?? port.map { ":\($0)" } ?? Environment[Self.variable] ?? Self.defaultURL }

    func validate() throws {
        guard givenURL == nil || port == nil else { throw ValidationError("give --url or --port, not both") }
        guard (1...86_400).contains(timeoutSeconds) else {
            throw ValidationError("--timeout must be 1 to 86400 seconds, or have a unit: 30s, 5m")
        }
        guard let parts = URLComponents(string: completedURL), ["http", "https"].contains(parts.scheme),
            parts.host?.isEmpty == false, (1...65_535).contains(parts.port ?? 80), parts.user == nil,
            parts.query == nil,
            parts.fragment == nil
        else {
            let source = givenURL != nil ? "--url" : port != nil ? "--port" : Self.variable
            throw ValidationError("\(source): expected a URL such as http://localhost:8080, found \(chosenURL)")
        }
        guard (certificate == nil) == (key == nil) else { throw ValidationError("--cert and --key need each other") }
    }
}
