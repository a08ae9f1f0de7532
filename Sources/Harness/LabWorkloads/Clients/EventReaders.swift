package import ACSRuntime
package import ACSWorkloads
internal import CACSSockets
internal import Glibc

/// Readers of `/events` of one node, on a thread of their own. They count the events that they get.
package final class EventReaders: Sendable {
    /// The events of all readers together, without the first event of each.
    package let eventCount = AtomicCount()
    private let isStopping = AtomicFlag()

    /// Returns when each reader has its first event.
    package init(port: UInt16, count: Int) throws(BenchmarkError) {
        var connections: [HTTPConnection] = []
        for _ in 0..<count {
            let connection = try HTTPConnection(port: port, isWaiting: false)
            try connection.send(HTTPRequestText.get("/events"))
            connections.append(connection)
        }
        eventCount.add(-count)
        let handover = Handover(connections)
        do throws(SystemThread.Refused) {
            try SystemThread.start("event-readers") { [eventCount, isStopping] in
                Self.read(handover.take(), into: eventCount, until: isStopping)
            }.detach()
        } catch { throw .failed(error.description) }
        try waitUntil(30, "\(count) readers of events") { eventCount.value >= 0 }
    }

    deinit { isStopping.set() }

    private static func read(_ connections: [HTTPConnection], into count: AtomicCount, until isStopping: AtomicFlag) {
        let poller = cs_poller()
        defer { close(poller) }
        for (index, connection) in connections.enumerated() {
            _ = cs_poller_add(poller, connection.descriptor, UInt64(index), 0)
        }
        var ready = [cs_ready](repeating: cs_ready(), count: 256)
        var bytes = [UInt8](repeating: 0, count: 128 << 10)
        // The last byte that each reader has got. A read may end between a brace and its line break.
        var lasts = [UInt8](repeating: 0, count: connections.count)
        while !isStopping.isSet {
            let readyCount = cs_poller_wait(poller, &ready, Int32(ready.count), 50_000_000)
            for index in ready.prefix(max(0, Int(readyCount))).map({ Int($0.tag) }) {
                let got = Glibc.read(connections[index].descriptor, &bytes, bytes.count)
                // The node has ended a stream. The missing events fail the benchmark.
                guard got > 0 else { return }
                count.add(eventEnds(in: bytes, count: got, after: lasts[index]))
                lasts[index] = bytes[got - 1]
            }
        }
    }

    /// The number of lines that end with a brace. Each event has one.
    private static func eventEnds(in bytes: UnsafePointer<UInt8>, count: Int, after last: UInt8) -> Int {
        var (ends, start) = (0, 0)
        while let found = memchr(bytes + start, 10, count - start) {
            let place = UnsafeRawPointer(found) - UnsafeRawPointer(bytes)
            if (place == 0 ? last : bytes[place - 1]) == UInt8(ascii: "}") { ends += 1 }
            start = place + 1
        }
        return ends
    }
}
