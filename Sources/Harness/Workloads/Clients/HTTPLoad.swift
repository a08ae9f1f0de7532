internal import CACSSockets
internal import Glibc

/// Clients in a closed loop: each sends its next request after the answer to its last one. All run in one
/// thread. Their connections stay open from run to run.
package final class HTTPLoad {
    /// The figures of one run.
    package struct Result {
        /// From the first request to the last answer.
        package var seconds = 0.0
        /// Latency of each answer.
        package var milliseconds: [Double] = []

        /// The number of answers.
        package var count: Int { milliseconds.count }
        /// Answers of all connections together.
        package var perSecond: Double { Double(count) / seconds }
    }

    /// When the load ends.
    package enum End {
        case after(Duration)
        case requests(Int)
    }

    private let expectedStatus: Int
    private let poller: Int32
    private var clients: [HTTPConnection] = []

    /// Opens the connections.
    package convenience init(port: UInt16, connections: Int, expectedStatus: Int = 200) throws(BenchmarkError) {
        try self.init(ports: [port], connections: connections, expectedStatus: expectedStatus)
    }

    /// Opens the connections to the ports in turn.
    package init(ports: [UInt16], connections: Int, expectedStatus: Int) throws(BenchmarkError) {
        self.expectedStatus = expectedStatus
        poller = cs_poller()
        guard poller >= 0 else { throw .outOfDescriptors }
        for index in 0..<connections {
            let client = try HTTPConnection(port: ports[index % ports.count], isWaiting: false)
            guard cs_poller_add(poller, client.descriptor, UInt64(index), 0) == 0 else { throw .outOfDescriptors }
            clients.append(client)
        }
    }

    deinit { close(poller) }

    /// The numbers of the requests count from 0 in each run, over all connections. Blocks until the last
    /// answer. Throws when a connection fails, when an answer has another status than expected, or when no answer arrives
    /// for 30 s; the load cannot be used again then.
    package func run(until end: End, _ requests: RequestSeries) throws(BenchmarkError) -> Result {
        let start = Stopwatch()
        let deadline: Double
        let maxRequests: Int
        switch end {
        case .after(let duration): (deadline, maxRequests) = (duration / .seconds(1), .max)
        case .requests(let count): (deadline, maxRequests) = (.infinity, count)
        }
        var sentAt = [Double](repeating: 0, count: clients.count)
        var (sent, open) = (0, 0)
        var result = Result()
        for (index, client) in clients.enumerated() where sent < maxRequests {
            sentAt[index] = start.seconds
            try client.send(requests.text(sent))
            sent += 1
            open += 1
        }
        var ready = [cs_ready](repeating: cs_ready(), count: clients.count)
        while open > 0 {
            let count = cs_poller_wait(poller, &ready, Int32(ready.count), 30_000_000_000)
            guard count > 0 else { throw .noAnswer }
            for entry in ready[..<Int(count)] {
                let index = Int(entry.tag)
                guard let status = try clients[index].receive() else { continue }
                let now = start.seconds
                result.milliseconds.append((now - sentAt[index]) * 1_000)
                guard status == expectedStatus else { throw .failed("an answer has the status \(status)") }
                guard now < deadline, sent < maxRequests else {
                    open -= 1
                    continue
                }
                sentAt[index] = now
                try clients[index].send(requests.text(sent))
                sent += 1
            }
        }
        result.seconds = start.seconds
        return result
    }
}
