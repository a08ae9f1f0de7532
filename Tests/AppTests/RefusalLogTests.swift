import Logging
import NIOCore
import Testing

@testable import ACSOperations
@testable import ACSREST
@testable import AutoClusterSync

@Suite("The log of refused tokens")
struct RefusalLogTests {
    @Test("A client that tries many tokens is one line, and many clients are no flood")
    func bounded() throws {
        let recorder = LogRecorder()
        let log = RefusalLog(logger: recorder.logger)
        for _ in 0..<100 { log.note(try SocketAddress(ipAddress: "192.0.2.1", port: 1)) }
        #expect(recorder.events.map { $0.metadata?["client.address"] } == ["192.0.2.1"])
        for number in 0..<10_000 {
            log.note(try SocketAddress(ipAddress: "10.0.\(number / 256).\(number % 256)", port: 1))
        }
        // Two windows of time at most.
        #expect((2...40).contains(recorder.events.count))
    }
}
