import Foundation
import Testing

/// HashiCorp's `serf` program as the client of one RPC address. `scripts/install-missing` takes it from Debian's package.
struct SerfTool {
    struct Member: Decodable {
        var name: String
        var addr: String
        var status: String
        var tags: [String: String]
        var `protocol`: [String: Int]
    }

    static let path =
        [Promtool.file(".build/tools/serf")].first(where: FileManager.default.isExecutableFile) ?? "/usr/bin/serf"

    let address: String
    let directory: URL
    var token: String?

    /// Starts a command. Spaces separate the arguments.
    func start(_ line: String) throws -> NodeProcess {
        var words = line.split(separator: " ").map(String.init)
        words.insert(contentsOf: ["-rpc-addr=\(address)", "-rpc-auth=\(token ?? "")"], at: 1)
        return try NodeProcess(command: [Self.path] + words, in: directory, log: "\(UUID()).log")
    }

    /// Runs a command, and returns its output. Throws unless the command ends with `status`.
    @discardableResult
    func run(_ line: String, status: Int32 = 0) async throws -> String {
        let process = try start(line)
        defer { try? FileManager.default.removeItem(at: process.logFile) }
        guard try await process.status() == status else {
            throw Companion.Failed(command: "serf \(line)", output: process.output)
        }
        return process.output
    }

    /// The members by name.
    func members(_ options: String = "") async throws -> [String: Member] {
        let text = try await run("members -format=json \(options)")
        let members = try JSONDecoder().decode([String: [Member]].self, from: Data(text.utf8))["members"] ?? []
        return Dictionary(uniqueKeysWithValues: members.map { ($0.name, $0) })
    }
}

extension NodeProcess {
    /// Waits for the exit status. Other tasks go on meanwhile.
    func status() async throws -> Int32? {
        try await eventually("the process ends") { waitForExit(seconds: 0) != nil }
        return waitForExit(seconds: 0)?.status
    }
}
