import ACSTestSupport
import Foundation
import Testing

@Suite("Commands for people", .serialized)
final class PeopleCommandTests: SingleNode {
    @Test("todos adds, completes, lists in pages, and removes; a text cannot control the terminal")
    func todos() async throws {
        try database.fill(300)
        let node = try await run(http())
        func todos(_ line: String, status: Int32 = 0) throws -> String {
            try directory.command("todos \(line) \(client.urlOption)", status: status)
        }
        #expect(try todos("add --id a/%ü Buy \u{1b}[2J milk") == "Added a/%ü\n")
        #expect(try todos("add --id a/%ü again", status: 1).contains("exists"))
        #expect(try todos("add --id .. dots", status: 1).contains("body.extern_id"))
        #expect(try todos("done none a/%ü", status: 1) == "Completed a/%ü\nno such todo: none\n")
        #expect(try todos("list --done").contains("Buy \u{fffd}[2J milk") && !todos("list --open").contains("a/%ü"))
        #expect(Set(try todos("list --json").split(separator: "\n")).count == 301)
        #expect(try todos("list --limit 260").split(separator: "\n").count == 261)
        #expect(try todos("rm a/%ü") == "Removed a/%ü\n" && !todos("list").contains("a/%ü"))
        #expect(try todos("add --json --id c \u{9b}31m").contains(#""\u009b31m""#))
        node.stop()
    }

    @Test("A node is named in many ways, options take one dash or two, and a text may begin with a dash")
    func spellings() async throws {
        let node = try await run(http())
        func shell(_ line: String, url: String = "") throws -> String {
            let program = "AUTO_CLUSTER_SYNC_URL=\(url) '\(NodeProcess.executable.path)'"
            return try Companion.run(["sh", "-c", "\(program) \(line) 2>&1; true"])
        }
        let address = "127.0.0.1:\(port)"
        for line in [
            "probe --url \(address)", "probe -url=HTTP://\(address)/", "probe --port \(port)", "probe --url :\(port)",
            "--url \(address) probe", "-timeout=9s -port \(port) probe -synced",
        ] {
            #expect(try shell(line, url: "ftp://x").hasPrefix("The node is ready"), "\(line)")
        }
        #expect(try shell("probe", url: "ftp://x").contains("AUTO_CLUSTER_SYNC_URL: expected a URL"))
        #expect(try shell("todos add --id -1 '- buy milk' -5 '-> now'", url: address) == "Added -1\n")
        #expect(try shell("--json todos --url \(address) list").contains(#""todo":"- buy milk -5 -> now""#))
        #expect(try shell("todos add rm -rf", url: address).contains("must follow '--'"))
        #expect(try shell("todos edit -1 -- rm -rf", url: address) == "Edited -1\n")
        #expect(try await client.get("/todos/by-extern-id/-1").json?["todo"] == .text("rm -rf"))
        #expect(try shell("todos edit none x", url: address) == "no such todo: none\n")
        #expect(try shell("evict -force nobody", url: address).contains("answered"))
        #expect(try shell("--url \(address) stauts").contains("Unknown command 'stauts'"))
        #expect(try directory.command("backup one.db \(client.urlOption)").contains("1 todo as of"))
        #expect(try shell("-version") == shell("--version"))
        node.stop()
    }

    @Test("On a terminal the log has the message first, and an address that a browser opens")
    func logOnTerminal() throws {
        let program = "'\(NodeProcess.executable.path)' -port \(port)"
        let line = """
            \(program) -db '\(database.path)' &
            for try in $(seq 300); do \(program) probe >/dev/null 2>&1 && break; sleep 0.05; done; kill $!; wait
            """
        let lines = try Companion.run(["script", "-qec", line, "/dev/null"]).split(whereSeparator: \.isNewline)
        #expect(lines.first?.hasSuffix(" info    Listening for HTTP  url=http://localhost:\(port)") == true, "\(lines)")
        #expect(lines.contains { $0.contains(" warning Some clients are refused") }, "\(lines)")
    }

    @Test("make run ends at once on another system, and points to the container")
    func otherSystem() throws {
        let uname = directory.appendingPathComponent("uname")
        try "#!/bin/sh\necho Darwin\n".write(to: uname, atomically: true, encoding: .utf8)
        try FileManager.default.setAttributes([.posixPermissions: 0o700], ofItemAtPath: uname.path)
        let script = URL(fileURLWithPath: "../../scripts/install-missing", relativeTo: URL(fileURLWithPath: #filePath))
        let text = try Companion.run(["sh", "-c", "PATH='\(directory.path)':$PATH '\(script.path)' 2>&1; echo $?"])
        #expect(text.contains("Darwin") && text.contains("deploy/Dockerfile") && text.hasSuffix("\n1\n"), "\(text)")
    }

    @Test("status has colours only on a terminal and without NO_COLOR, and --watch outlives the node")
    func status() async throws {
        try directory.command("probe \(client.urlOption)", status: 1)
        let watch = try NodeProcess(
            ["status", "--watch", "--url", "http://127.0.0.1:\(port)"], in: directory, log: "watch")
        try await watch.prints("no answer")
        let node = try await run(http())
        try await watch.prints("alive", "this node")
        #expect(!watch.output.contains("\u{1b}"))
        try directory.command("probe \(client.urlOption)")
        #expect(
            try await client.get("/health/info").text == directory.command("status --json \(client.urlOption)"))
        let piped = "'\(NodeProcess.executable.path)' status --watch \(client.urlOption) | head -c 4"
        #expect(try Companion.run(["sh", "-c", "(\(piped)) 2>&1"]) == "http")
        for (value, hasColours) in [("", true), ("1", false)] {
            let line = "TERM=xterm NO_COLOR=\(value) '\(NodeProcess.executable.path)' status \(client.urlOption)"
            #expect(try Companion.run(["script", "-qec", line, "/dev/null"]).contains("\u{1b}[32m") == hasColours)
        }
        node.stop()
    }

    @Test("check-config finds faults of the file and of the files that it names, and creates nothing")
    func checkConfig() throws {
        for (more, status, word) in [("", 0, "is valid"), (", prot: 1", 2, "prot"), (", tokens_file: none", 1, "none")]
        {
            try http(more).write(to: directory.appendingPathComponent("a.yaml"), atomically: true, encoding: .utf8)
            #expect(try directory.command("check-config a.yaml", status: Int32(status)).contains(word))
        }
        #expect(!FileManager.default.fileExists(atPath: database.path))
    }

    @Test("Completions and man pages know the commands and their options")
    func help() throws {
        for shell in ["bash", "zsh", "fish"] {
            #expect(try directory.command("completions \(shell)").contains("watch"))
        }
        try directory.command("completions csh", status: 2)
        #expect(try directory.command("stauts", status: 2).contains("Unknown command 'stauts'"))
        #expect(try directory.command("manual none", status: 1).hasPrefix("cannot write into none: No such file"))
        try directory.command("manual .")
        for (page, option) in [("", "keygen"), ("-todos-list", "limit <count>")] {
            let file = directory.appendingPathComponent("auto-cluster-sync\(page).1")
            #expect(try String(contentsOf: file, encoding: .utf8).contains(#"\-\-\#(option)"#))
        }
    }

    @Test("The log line of a request has its traceparent, and a stranger's host name gets no page")
    func requests() async throws {
        let node = try await run(http() + "log_level: debug\n")
        let parent = "00-0123456789abcdef0123456789abcdef-0123456789abcdef-01"
        _ = try await client.get("/todos", ["traceparent: \(parent)"])
        try await node.prints("list-todos", "traceparent=\(parent)")
        #expect(try await Curl.get("http://127.0.0.1:\(port)/", ["--header", "Host: a.example"]).status == 421)
        node.stop()
    }
}
