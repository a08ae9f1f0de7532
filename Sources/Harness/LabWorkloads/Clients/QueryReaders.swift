internal import ACSRuntime
package import ACSWorkloads
internal import CACSSockets
internal import Glibc

/// Readers of live queries of one node, on a thread of their own. They time the events that they get.
package final class QueryReaders: Sendable {
    private static let sentKey = Array(#""sent":"#.utf8)

    private let delays = LockedBox<[Double]>([])
    private let isStopping = AtomicFlag()

    /// Opens a stream for each path, and returns when each has said `ready`. The field `sent` of a record must hold the
    /// microseconds of `clock` at its request.
    package convenience init(port: UInt16, paths: [String], clock: Stopwatch) throws(BenchmarkError) {
        try self.init(port: port, requests: paths.map { HTTPRequestText.get($0) }, clock: clock)
    }

    /// The same for whole requests.
    package init(port: UInt16, requests: [[UInt8]], clock: Stopwatch) throws(BenchmarkError) {
        let handover = Handover(try requests.map { (text) throws(BenchmarkError) in try Self.open(text, port: port) })
        do throws(SystemThread.Refused) {
            try SystemThread.start("query-readers") { [delays, isStopping] in
                Self.read(handover.take(), clock: clock, into: delays, until: isStopping)
            }.detach()
        } catch { throw .failed(error.description) }
    }

    deinit { isStopping.set() }

    /// The delay of each event so far, of all readers together.
    package var delayMilliseconds: [Double] { delays.value }

    /// Opens one stream, and returns when it has said `ready`.
    package static func open(_ request: [UInt8], port: UInt16) throws(BenchmarkError) -> HTTPConnection {
        let connection = try HTTPConnection(port: port, isWaiting: true)
        try connection.send(request)
        var (text, bytes) = ([UInt8](), [UInt8](repeating: 0, count: 4 << 10))
        while !text.contains("event: ready".utf8) {
            let got = Glibc.read(connection.descriptor, &bytes, bytes.count)
            guard got > 0 else { throw .connectionLost }
            text += bytes[..<got]
            guard text.starts(with: "HTTP/1.1 200".utf8.prefix(text.count)) else {
                throw .failed("a live query is refused: \(String(decoding: text, as: UTF8.self))")
            }
        }
        return connection
    }

    private static func read(
        _ connections: [HTTPConnection], clock: Stopwatch, into delays: LockedBox<[Double]>,
        until isStopping: AtomicFlag
    ) {
        let poller = cs_poller()
        defer { close(poller) }
        for (index, connection) in connections.enumerated() {
            _ = cs_poller_add(poller, connection.descriptor, UInt64(index), 0)
        }
        var ready = [cs_ready](repeating: cs_ready(), count: 256)
        var bytes = [UInt8](repeating: 0, count: 64 << 10)
        var scanners = [Scanner](repeating: Scanner(), count: connections.count)
        while !isStopping.isSet {
            let readyCount = cs_poller_wait(poller, &ready, Int32(ready.count), 50_000_000)
            for index in ready.prefix(max(0, Int(readyCount))).map({ Int($0.tag) }) {
                let got = Glibc.read(connections[index].descriptor, &bytes, bytes.count)
                guard got > 0 else {
                    // The node has ended this stream, whose further events count as missing.
                    cs_poller_remove(poller, connections[index].descriptor)
                    continue
                }
                let now = clock.seconds * 1_000
                for byte in bytes[..<got] {
                    guard let sent = scanners[index].take(byte) else { continue }
                    delays.update { $0.append(now - Double(sent) / 1_000) }
                }
            }
        }
    }

    /// Finds the values of `sent` in one stream. A read may end anywhere.
    private struct Scanner {
        private var matchedCount = 0
        private var value = 0

        /// Returns a value at the first byte after its digits.
        mutating func take(_ byte: UInt8) -> Int? {
            guard matchedCount == sentKey.count else {
                matchedCount = byte == sentKey[matchedCount] ? matchedCount + 1 : byte == sentKey[0] ? 1 : 0
                return nil
            }
            guard (48...57).contains(byte) else {
                defer { self = Self() }
                return value
            }
            value = value &* 10 &+ Int(byte - 48)
            return nil
        }
    }
}
