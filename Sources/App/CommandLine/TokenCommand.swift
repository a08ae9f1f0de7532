internal import ACSAPIValues
internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSREST
internal import ACSRuntime
internal import ArgumentParser

/// Prints a JWT, so that owners, teams and roles can be tried without a login service.
struct TokenCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "token", abstract: "Prints a JWT for a user.",
        discussion: """
            Signs with node.http.jwt.secret_file, and adds the configuration's issuer and audience. Needs no running node.

              auto-cluster-sync token --config node.yaml --sub ann --claim groups=red

            Exit status: 0 with a JWT; 1 if the configuration has no usable JWT secret; 2 for wrong arguments, and for \
            faults in the configuration.
            """, helpNames: CommandLineNames.help)

    private static let maximumLifetimeSeconds: Double = 365 * 86_400
    private static let maximumDepth: Int = 8
    /// The claims that `--claim` cannot set, each with its advice.
    private static let reserved: [String: String] = [
        "sub": "use --sub", "exp": "use --ttl", "iat": "a JWT begins now", "nbf": "a JWT begins now",
        "iss": "set node.http.jwt.issuer", "aud": "set node.http.jwt.audience",
    ]

    @Option(
        name: CommandLineNames.both("config"), help: ArgumentHelp("A node's YAML file.", valueName: "file"),
        completion: .file())
    var config: String
    @Option(name: CommandLineNames.both("sub"), help: ArgumentHelp("The user.", valueName: "name"))
    var subject: String
    @Option(
        name: CommandLineNames.both("claim"),
        help: ArgumentHelp(
            "A further claim with a text. A repeated name gives an array. Dots lead into objects, except in a URL.",
            valueName: "name=value"))
    var claims: [String] = []
    @Option(name: CommandLineNames.both("ttl"), help: ArgumentHelp("How long it is valid.", valueName: "duration"))
    var ttl: String = "1h"

    func validate() throws {
        guard JWTIssuer.subjectBytes.contains(subject.utf8.count) else {
            throw ValidationError("--sub: expected 1 to \(JWTIssuer.subjectBytes.upperBound) bytes")
        }
        _ = try lifetime()
        _ = try furtherClaims()
    }

    func run() async throws {
        var config: String = config
        if PackagedService.isSeenFromOutside(config) {
            config = PackagedService.configuration
            PackagedService.enterDirectory()
        }
        // Like a reload, this needs no cluster key.
        let settings: Settings = try Settings.resolve(["config": config], transports: .current, isReload: true)
        let http: Settings.HTTP = settings.http
        guard let issuer = try await Blocking.run({ try JWTIssuer(http.jwt, locator: settings.locator) }) else {
            let advice: String =
                http.jwt == nil
                ? "Set it to a file from 'openssl rand -hex 32'."
                : "Its keys are public, so only your login service can sign."
            throw CommandFailure("\(config) has no node.http.jwt.secret_file. \(advice)")
        }
        let token: String = try issuer.token(subject: subject, further: furtherClaims(), lifetime: lifetime())
        guard "Authorization: Bearer \(token)".utf8.count <= http.limits.maximumHeaderFieldBytes else {
            throw ValidationError("--claim: the JWT would exceed node.http.limits.header_field_bytes")
        }
        try ResultOptions.write(token + "\n")
    }

    private func lifetime() throws -> Duration {
        guard let seconds = Quantity.seconds(ttl), (1...Self.maximumLifetimeSeconds).contains(seconds) else {
            throw ValidationError("--ttl: expected a duration from 1s to 365d, such as 10m")
        }
        return .seconds(seconds)
    }

    private func furtherClaims() throws -> JSONObject {
        var all = JSONObject()
        for claim in claims {
            func refusal(_ cause: String) -> ValidationError {
                ValidationError("--claim \(String(claim.prefix(60)).debugDescription): \(cause)")
            }
            let sides: [Substring] = claim.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard sides.count == 2 else { throw refusal("expected NAME=VALUE, such as groups=red") }
            let isURL: Bool = sides[0].utf8.contains(UInt8(ascii: "/"))
            let path: [Substring] =
                isURL ? [sides[0]] : sides[0].split(separator: ".", omittingEmptySubsequences: false)
            guard path.count <= Self.maximumDepth, !path.contains(where: \.isEmpty) else {
                throw refusal("expected a name, or up to \(Self.maximumDepth) names with dots between them")
            }
            if let advice = Self.reserved[String(path[0])] { throw refusal("this claim is reserved; \(advice)") }
            guard case .object(let more)? = Self.adding(String(sides[1]), at: path[...], to: .object(all)) else {
                throw refusal("with an earlier claim, one name would be both a text and an object")
            }
            all = more
        }
        return all
    }

    /// `nil` if the path ends at an object, or leads through a text.
    private static func adding(_ text: String, at path: ArraySlice<Substring>, to old: JSONValue?) -> JSONValue? {
        guard let name = path.first.map({ String($0) }) else {
            guard let old else { return .string(text) }
            if case .object = old { return nil }
            if case .array(let earlier) = old { return .array(earlier + [.string(text)]) }
            return .array([old, .string(text)])
        }
        guard case .object(var object) = old ?? .object(JSONObject()),
            let value = adding(text, at: path.dropFirst(), to: object[name])
        else { return nil }
        object.members.removeAll { $0.name.isSame(as: name) }
        object.append(name, value)
        return .object(object)
    }
}
