import ArgumentParser
import Foundation
import Keys
import Testing

@testable import ACSNodeConfiguration
@testable import ACSOperations
@testable import ACSServer
@testable import AutoClusterSync

@Suite("The command line")
struct CommandLineTests {
    @Test(
        "Every flag is read with one dash and with two, with a blank and with an equals sign", arguments: ["-", "--"])
    func flags(dash: String) async throws {
        let expected = flagValues(
            config: "c.yaml", port: "3000", db: "/tmp/x", nodeName: "n", serfAddr: "a:1", bindAddr: "a:1",
            transport: "zmq", publishAddr: "a:2")
        let pairs = [
            ("config", "c.yaml"), ("port", "3000"), ("db", "/tmp/x"), ("node-name", "n"), ("serf-addr", "a:1"),
            ("bind-addr", "a:1"), ("publish-addr", "a:2"), ("transport", "zmq"),
        ]
        #expect(try await values(pairs.flatMap { ["\(dash)\($0)", $1] }) == expected)
        #expect(try await values(pairs.map { "\(dash)\($0)=\($1)" }) == expected)
        #expect(try await values(["serve"] + pairs.flatMap { ["\(dash)\($0)", $1] }) == expected)
        #expect(try await options(["\(dash)keygen"]).keygen)
    }

    @Test("No arguments at all run a node with the defaults")
    func nothing() async throws {
        #expect(try await values([]) == flagValues())
    }

    @Test(
        "Help goes to the standard output with status 0, and shows examples",
        arguments: ["-h", "--h", "-help", "--help"])
    func help(flag: String) async {
        let exit = await RootCommand.runHere([flag])
        #expect(exit.status == 0)
        #expect(exit.text.contains("configs/local_1.yaml"), "\(exit.text)")
        #expect(exit.text.contains("\nMEASURING SUBCOMMANDS:\n  bench "), "\(exit.text)")
    }

    @Test(
        "Wrong flags end with status 2",
        arguments: [
            ["-nope"], ["-port"], ["stray"], ["-port", "1", "-port"], ["-config", "/nonexistent.yaml"], ["-port", "x"],
            ["bench", "cluster", "--large-todos", "1"], ["bench", "cluster", "--seconds", "0"],
            ["clock"], ["clock", "x.db", "--restamp"],
            ["clock", "x.db", "--at", "yesterday"], ["clock", "x.db", "--restamp", "--at", "2999-01-01T00:00:00Z"],
            ["bench", "cluster", "--transports", "all"], ["bench", "cluster", "--directory", "/nonexistent"],
            ["bench", "cluster", "--nodes", "1"], ["bench", "cluster", "--only", "crowd"],
            ["bench", "cluster", "--only", "all"], ["bench", "cluster", "--against", "/nonexistent"],
            ["bench", "compare"], ["bench", "compare", "/nonexistent"],
        ])
    func wrongFlags(arguments: [String]) async {
        let exit = await RootCommand.runHere(arguments)
        #expect(exit.status == 2 && exit.text.hasSuffix("\n"), "\(exit)")
    }

    @Test(
        "A misspelt flag with an h in it is no question for help",
        arguments: [
            ["-http-port", "3000"], ["-path", "x.db"], ["-host", "::"], ["-synch", "full"], ["simulate", "-hash"],
            ["bench", "cluster", "-threads"], ["bench", "-threads"], ["clock", "x.db", "-hash"],
            ["simulate", "run", "-hash"],
            ["-port", "1", "-hh"], ["-h=1"],
        ], [0, 1, 2])
    func misspeltFlags(arguments: [String], form: Int) async throws {
        let arguments = arguments.map { argument in
            guard argument.hasPrefix("-"), argument != "-port", !argument.contains("=") else { return argument }
            return form == 0 ? argument : form == 1 ? "-" + argument : argument + "=1"
        }
        let exit = await RootCommand.runHere(arguments)
        let flag = try #require(arguments.last { $0.hasPrefix("-") }).split(separator: "=")[0]
        #expect(exit.status == 2 && exit.text.contains(flag), "\(arguments): \(exit)")
    }

    @Test("Every command explains itself", arguments: ["-h", "--h", "-help", "--help"])
    func helpOfCommands(flag: String) async {
        let commands = [
            ["clock"], ["simulate"], ["simulate", "run"], ["bench", "cluster"], ["serve"], ["-port", "1"],
        ]
        for command in commands {
            let exit = await RootCommand.runHere(command + [flag])
            #expect(exit.status == 0 && exit.text.contains("-help, -h, --help"), "\(command): \(exit)")
        }
    }

    @Test("All wrong values are told at once")
    func allAtOnce() async {
        let exit = await RootCommand.runHere(["-port", "x", "-transport", "y", "-serf-addr", "z", "-node-name", ""])
        #expect(exit.status == 2)
        #expect(exit.text.split(separator: "\n").count == 4, "\(exit.text)")
    }

    @Test("A failure that is no usage error ends with status 1")
    func otherFailures() {
        let error = HTTPServerError.cannotListen(host: "::1", port: 80, reason: "permission denied")
        let exit = RootCommand.exit(for: error)
        #expect(exit == RootCommand.Exit(status: 1, text: "cannot listen for HTTP on [::1]:80: permission denied\n"))
    }

    @Test("-keygen explains how to use the key, and does not repeat it")
    func keygen() throws {
        let key = try ClusterKey.random()
        let text = KeyAnnouncement(key: key).explanation
        #expect(text.contains("encrypt_key:") && !text.contains(key.base64))
    }

    private func values(_ arguments: [String]) async throws -> [String: String] { try await options(arguments).values }

    private func options(_ arguments: [String]) async throws -> ServeOptions {
        try await TransportRegistry.with(plugins) {
            try #require(RootCommand.parseAsRoot(arguments) as? ServeCommand).options
        }
    }
}
