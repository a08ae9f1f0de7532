internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSRuntime
internal import AutoClusterSyncNode
internal import Foundation
internal import Logging

/// What a node and the commands beside it do in the image of `deploy/Dockerfile`.
enum Container {
    /// The file whose token commands show to their own machine. A node without a configuration makes it.
    private static var tokensFile: String? { Environment["AUTO_CLUSTER_SYNC_TOKENS"] }

    /// For a command. `nil` outside the image, and where a configuration has kept the node from making the file.
    static func token(takingAdmin: Bool) -> String? {
        let path: String? = (takingAdmin ? Environment["AUTO_CLUSTER_SYNC_ADMIN_TOKENS"] : nil) ?? tokensFile
        guard let file = path.flatMap({ try? SmallFile($0, maximumBytes: AccessTokenFile.maximumBytes) }) else {
            return nil
        }
        return AccessTokenFile.validTokens(in: file.bytes).first.map { String(decoding: $0.bytes, as: UTF8.self) }
    }

    /// The settings of a node without a configuration: the tokens, and who may show them without TLS.
    ///
    /// That is the gateway alone. Docker gives its address to the requests of the host, while those of other machines
    /// to a published port keep their own.
    static var settings: GivenSettings {
        var given = GivenSettings()
        guard let tokensFile else { return given }
        given.values["node.http.tokens_file"] = .string(tokensFile)
        let networks: String? = Environment["AUTO_CLUSTER_SYNC_ALLOW_CLEAR"] ?? gateway
        given.values["node.http.allow_clear"] = networks.map(JSONValue.string)
        return given
    }

    /// Makes the file of `settings` if it is missing, and says where it is.
    static func provideToken() throws {
        guard let tokensFile else { return }
        let path: String = URL(fileURLWithPath: Environment.expandingHome(in: tokensFile)).path
        if access(path, F_OK) != 0 { _ = try FileChanges.make { try $0.replace(path, HostFolder.newToken().utf8) } }
        let logger = Logger(label: "auto-cluster-sync") { LineLogHandler(label: $0, writer: .standardError) }
        logger.log(.info, "Requests need the API token in this file", [.path: path])
    }

    /// That of the default route. The kernel lists it in hexadecimal, in the machine's byte order.
    private static var gateway: String? {
        let table: String = (try? SmallFile("/proc/net/route", maximumBytes: 1 << 20).text) ?? ""
        let routes: [[Substring]] = table.split(separator: "\n").map { $0.split(whereSeparator: \.isWhitespace) }
        guard let route = routes.first(where: { $0.count > 7 && $0[1] == "00000000" && $0[7] == "00000000" }),
            let address = UInt32(route[2], radix: 16), address != 0
        else { return nil }
        return withUnsafeBytes(of: address) { $0.map { String($0) }.joined(separator: ".") }
    }
}
