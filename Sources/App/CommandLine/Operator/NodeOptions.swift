internal import ArgumentParser
internal import Commands
internal import Foundation

/// How a command reaches a running node.
struct NodeOptions: ParsableArguments {
    static let defaultURL = "http://localhost:8080"

    @Option(name: CommandLineNames.both("url"), help: "The REST API of the node.")
    var url = Self.defaultURL

    @Option(
        name: CommandLineNames.both("token-file"),
        help: ArgumentHelp(
            "A file with the token: an access token for status and todos, else an admin token.", valueName: "file"),
        completion: .file())
    var tokenFile: String?

    @Option(
        name: CommandLineNames.both("cacert"),
        help: ArgumentHelp("Trust these certificates instead of the system's.", valueName: "file"), completion: .file())
    var authorities: String?

    @Option(
        name: CommandLineNames.both("cert"),
        help: ArgumentHelp("A client certificate, for a node with client_ca.", valueName: "file"), completion: .file())
    var certificate: String?

    @Option(
        name: CommandLineNames.both("key"), help: ArgumentHelp("The key of --cert.", valueName: "file"),
        completion: .file())
    var key: String?

    @Option(
        name: CommandLineNames.both("timeout"),
        help: ArgumentHelp("Give up when the node is silent for this long.", valueName: "seconds"))
    var timeoutSeconds: Int64 = 60

    mutating func validate() throws {
        guard (1...86_400).contains(timeoutSeconds) else { throw ValidationError("--timeout must be 1 to 86400") }
        guard let parts = URLComponents(string: url), ["http", "https"].contains(parts.scheme),
            parts.host?.isEmpty == false, (1...65_535).contains(parts.port ?? 80), parts.user == nil,
            parts.query == nil,
            parts.fragment == nil
        else { throw ValidationError("--url: expected a URL such as http://localhost:8080, found \(url)") }
        guard (certificate == nil) == (key == nil) else { throw ValidationError("--cert and --key need each other") }
        while url.hasSuffix("/") { url.removeLast() }
    }
}
