import ACSTestSupport
import Foundation

/// Runs `curl` commands in a shell exactly as a manual has them. A configuration file of curl leads ports 8080 and up
/// of localhost to the nodes' ports. The command's text is under test, with its quoting; `Curl` builds its own
/// arguments instead.
final class ShellCurl: Sendable {
    struct Answer {
        var status: Int
        var body: String
        var json: AnyJSON? { try? JSONDecoder().decode(AnyJSON.self, from: Data(body.utf8)) }
    }

    private let directory: URL

    /// - Parameter ports: the ports of the nodes that the manual has on 8080, 8081 and so on.
    init(_ ports: [Int]) throws {
        directory = FileManager.default.temporaryDirectory.appendingPathComponent("acs-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        let nodes = ports.enumerated().map { "connect-to = \"localhost:\(8080 + $0):127.0.0.1:\($1)\"\n" }.joined()
        let configuration =
            "silent\nnoproxy = \"*\"\nmax-time = \(Patience.seconds)\nwrite-out = \"\\n%{http_code}\"\n" + nodes
        try configuration.write(to: directory.appendingPathComponent(".curlrc"), atomically: true, encoding: .utf8)
    }

    func run(_ command: String) async throws -> Answer {
        let home = directory.path
        let output = try await offPool {
            try Companion.run(["/usr/bin/env", "CURL_HOME=\(home)", "/bin/sh", "-c", command])
        }
        let lines = output.split(separator: "\n", omittingEmptySubsequences: false)
        guard let status = lines.last.flatMap({ Int($0) }) else {
            throw Companion.Failed(command: command, output: output)
        }
        return Answer(status: status, body: lines.dropLast().joined(separator: "\n"))
    }

    deinit { try? FileManager.default.removeItem(at: directory) }
}
