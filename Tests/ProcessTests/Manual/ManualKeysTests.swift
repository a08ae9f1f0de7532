import ACSTestSupport
import Foundation
import Testing

@Suite("The manual's procedures for keys", .serialized, .timeLimit(.minutes(5)))
struct ManualKeysTests {
    private static let old = Data(1...32).base64EncodedString()
    private static let new = Data(101...132).base64EncodedString()
    private static let (oldName, newName) = ("5d76a676", "252f7ea6")

    @Test("a node that was down gets the new key, by its own URL after a forced removal", arguments: [false, true])
    func missedKey(isForced: Bool) async throws {
        let cluster = try await TestCluster.serving(["a"], count: 2, key: Self.old)
        try Self.new.write(to: cluster.directory.appendingPathComponent("new.key"), atomically: true, encoding: .utf8)
        func keys(_ words: String, on index: Int) throws {
            let line = "keys \(words) \(cluster[index].client.urlOption)".split(separator: " ").map(String.init)
            let command = try NodeProcess(line, in: cluster.directory, log: "\(UUID()).log")
            try #require([0, 3].contains(command.waitForExit()?.status), "\(command.output)")
        }
        try cluster.stop(1)
        for words in ["add new.key", "use \(Self.newName)"] { try keys(words, on: 0) }
        if isForced { try keys("remove \(Self.oldName) --force", on: 0) }
        try await cluster[0].create("b", "x")
        try await cluster.start([1])
        #expect(try await !cluster[1].info().synced)
        let page = try Procedure(.missedKey, in: cluster)
        for (words, name) in [("add", ""), ("use", Self.newName), ("remove", Self.oldName)] {
            // Status 3 says that a member has not followed, and the next command catches up on that.
            try page.run("keys \(words)", on: isForced ? 1 : 0) {
                $0.replacing(/\b[0-9a-f]{8}\b/, with: name) + (isForced ? " || test $? = 3" : "")
            }
        }
        page.finish()
        try await cluster.have(["a", "b"])
    }

    @Test("encryption is turned on in the page's rounds")
    func encrypting() async throws {
        let cluster = try await TestCluster.serving(["a"], count: 2)
        let page = try Procedure(.encrypting, in: cluster)
        var (line, list) = ("encrypt_key: null", "")
        for round in page.yaml.split(separator: "\n") {
            let next = String(round.trimmingPrefix(/\s*/)).replacing("KEY", with: Self.new)
            for index in 0...1 {
                try cluster.stop(index)
                try cluster.configure(index, replacing: line, with: next)
                try cluster.start(index)
                try page.run("probe", on: index)
            }
            (line, list) = (next, try page.run("keys list"))
        }
        page.finish()
        #expect(list.matches(of: /node-\d +252f7ea6 +- +-/).count == 2, "\(list)")
        try await cluster[1].create("b", "x")
        try await cluster.have(["a", "b"])
    }
}
