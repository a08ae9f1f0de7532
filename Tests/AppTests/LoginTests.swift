import ACSRuntime
import AutoClusterSyncNode
import Foundation
import Logging
import Testing

@testable import ACSAPIValues
@testable import ACSOperations
@testable import ACSREST
@testable import ACSServer

@Suite("Claims, keys and the shares of users", .timeLimit(.minutes(5)))
struct LoginTests {
    @Test("A dot in the path of a claim leads into an object, or is part of a name")
    func claims() throws {
        let text = #"{"a": {"b": {}, "b.c": {"d": ["x y", 1, "z"]}}, "a.e": "x y", "n": 1}"#
        let claims = Claims(JSONObject([("all", try JSONValue(parsing: text.utf8))]))
        #expect(claims.texts(at: "all.a.b.c.d") == ["x y", "1", "z"])
        #expect(claims.texts(at: "all.a.e") == ["x y"])
        #expect(claims.names(at: "all.a.e") == ["x", "y"])
        #expect(claims.texts(at: "all.n") == ["1"] && claims.texts(at: "all.a") == ["b", "b.c"])
        for path in ["all.a.b", "all.", ".", ""] { #expect(claims.texts(at: path).isEmpty) }
    }

    @Test("A stalled write of the copy holds up nobody, and only the newest keys follow it")
    func stalledCopy() async throws {
        let disk = DispatchSemaphore(value: 0)
        let (writes, begun) = AsyncStream<String>.makeStream()
        let file = KeySetCopy(of: "url", at: "unused", clock: HeldClock(), logger: Logger(label: "test")) { data, _ in
            begun.yield(String(decoding: data, as: UTF8.self))
            disk.wait()
        }
        var texts = writes.makeAsyncIterator()
        file.keep("0", with: [])
        let first = await texts.next()
        for byte in [1, 2] as [UInt8] {
            file.keep("\(byte)", with: [try SigningKey(secret: Array(repeating: byte, count: 32))])
        }
        for _ in 0..<2 { disk.signal() }
        let second = await texts.next()
        #expect(first == "url\n0" && second == "url\n2")
    }

    @Test("A user takes a third of its address's part, and gets it again after giving it back")
    func room() {
        let proxy = EventLimits(HTTPLimits()).makeSeats().share(of: .v4(1))
        func fill(_ user: UserID?) -> Int { (0..<2_000).count { _ in proxy.of(user: user).take(1) } }
        #expect(fill(1) == 335)
        #expect(proxy.of(user: 1).isUsedUp && !proxy.of(user: 2).isUsedUp)
        proxy.of(user: 1).give(335)
        let taken = [fill(1), fill(2), fill(nil), fill(3)]
        #expect(taken == [335, 223, 445, 0])
    }

    @Test("The requests and bodies of a user are bounded until they end")
    func places() {
        let users = UserPlaces(HTTPLimits())
        for (bytes, count) in [(0, 512), (3 << 20, 3), (Int.max, 1), (0, 512)] {
            let held = (0..<600).compactMap { _ in users.take(for: 1, bodyBytes: bytes) }
            #expect(users.take(for: 2, bodyBytes: bytes) != nil)
            #expect(held.count == count)
        }
    }
}
