import ACSRuntime
import ACSTestSupport
import AutoClusterSyncNode
import Foundation
import Keys
import Testing

@testable import ACSAPIValues
@testable import ACSNodeConfiguration
@testable import ACSOperations
@testable import ACSREST
@testable import AutoClusterSync

@Suite("Configuration and secrets through pipes")
final class PipedFileTests {
    private var paths: [String] = []

    deinit { for path in paths { unlink(path) } }

    @Test("A named pipe gives the whole configuration and key, though their writers are late and slow")
    func lateWriter() async throws {
        let key = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
        let keyPath = namedPipe(writing: [key])
        let path = namedPipe(writing: [
            "node: {http: {token: abcdefgh", "ijklmnop}}\n", "cluster: {seeds: [], encrypt_key_file: \(keyPath)}",
        ])
        let settings = try await Blocking.run { try Settings.resolve(["config": path]) }
        #expect(settings.http.tokens == AccessToken("abcdefghijklmnop").map { .token($0) })
        #expect(settings.cluster?.encryptKey?.base64 == key)
    }

    @Test("A pipe without a writer, without content or without an end is a failure")
    func unusable() async throws {
        func failure(_ path: String, _ timeout: Duration = .milliseconds(50)) async -> String {
            let error = await #expect(throws: SmallFile.Failure.self) {
                try await Blocking.run { try SmallFile(path, maximumBytes: 100, timeout: timeout) }
            }
            return error?.description ?? ""
        }
        let path = namedPipe()
        #expect(await failure(path).hasPrefix("nothing was written"))
        let writer = open(path, O_RDWR | O_CLOEXEC)
        defer { close(writer) }
        #expect(write(writer, "a", 1) == 1)
        #expect(await failure(path).hasPrefix("the writer did not close"))
        #expect(await failure(namedPipe(writing: []), .seconds(20)) == "the pipe was closed without any content")
        // This is the standard input of a service, or of a container without -i.
        let null = open("/dev/null", O_RDONLY | O_CLOEXEC)
        defer { close(null) }
        #expect(await failure("/dev/fd/\(null)") == "the pipe was closed without any content")
        #expect(try SmallFile("/dev/null", maximumBytes: 1).bytes == [])
    }

    @Test("An inherited socket is read like a pipe")
    func socket() throws {
        var ends: [CInt] = [0, 0]
        try #require(socketpair(AF_UNIX, CInt(SOCK_STREAM.rawValue), 0, &ends) == 0)
        defer { for end in ends { close(end) } }
        #expect(write(ends[1], "abc", 3) == 3 && shutdown(ends[1], CInt(SHUT_WR)) == 0)
        #expect(try SmallFile("/dev/fd/\(ends[0])", maximumBytes: 3).text == "abc")
    }

    @Test("A reload keeps the content of a pipe that has nothing new, and reads the files beside it")
    func reload() async throws {
        let certificates = try TestCertificates()
        try certificates.selfSigned("a")
        let key = try String(contentsOfFile: certificates.path("a.key"), encoding: .utf8)
        var settings = Settings.HTTP(host: "127.0.0.1")
        settings.tls = Settings.TLSFiles(
            certificate: certificates.path("a.pem"), key: namedPipe(writing: ["\u{feff}", key]))
        let tokensPath = namedPipe(writing: ["abcdefghijklmnop"])
        settings.tokens = .file(tokensPath)
        let recorder = LogRecorder()
        let credentials = try await Blocking.run { [settings] in try HTTPCredentials(settings, logger: recorder.logger)
        }
        let (tls, tokens) = (try #require(credentials.tls), try #require(credentials.tokens.general))
        let first = tls.value
        #expect(tokens.refusal(of: .bearing("abcdefghijklmnop")) == nil)

        Self.feed(tokensPath, ["bcdefghijklmnopq"], pause: 0)
        try await Blocking.run { _ = credentials.reload() }
        #expect(tls.value !== first && recorder.warningCount == 1)
        #expect(tokens.refusal(of: .bearing("abcdefghijklmnop")) != nil)
        #expect(tokens.refusal(of: .bearing("bcdefghijklmnopq")) == nil)
    }

    private func namedPipe(writing pieces: [String]? = nil) -> String {
        let path = temporaryPath()
        #expect(mkfifo(path, 0o600) == 0)
        paths.append(path)
        if let pieces { Self.feed(path, pieces, pause: 0.05) }
        return path
    }

    /// Opens the pipe after a pause, and pauses before each piece.
    private static func feed(_ path: String, _ pieces: [String], pause: TimeInterval) {
        Thread.detachNewThread {
            Thread.sleep(forTimeInterval: pause)
            let descriptor = open(path, O_WRONLY | O_CLOEXEC)
            defer { close(descriptor) }
            for piece in pieces {
                Thread.sleep(forTimeInterval: pause)
                _ = write(descriptor, piece, piece.utf8.count)
            }
        }
    }
}
