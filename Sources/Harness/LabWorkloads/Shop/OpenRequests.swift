internal import ACSWorkloads
internal import CACSSockets
internal import Glibc

/// Requests that await their answers, each on its own connection. Failures are counted. For one thread at a time.
package final class OpenRequests {
    private struct Request {
        let kind: ShopRequest
        let connection: HTTPConnection
        let port: UInt16
        let due: Double
    }

    /// A further request fails without being sent.
    package static let maxCount: Int = 4_000
    /// A request fails if it has no answer this long after it was due.
    package static let patienceSeconds: Int = 30
    /// An older idle connection is not used again, since the node could close it at that moment.
    private static let idleSeconds: Double = 2

    let clock: Stopwatch = Stopwatch()
    private(set) var outcomes: [ShopRequest: RequestOutcomes] = [:]
    private let poller: Int32 = cs_poller()
    private var requests: [Int32: Request] = [:]
    private var idle: [UInt16: [(connection: HTTPConnection, since: Double)]] = [:]
    private var nextSweep: Double = 0

    init() throws(BenchmarkError) { guard poller >= 0 else { throw .outOfDescriptors } }

    deinit { close(poller) }

    var count: Int { requests.count }

    /// `due`: the seconds of `clock` at which the latency begins.
    func send(_ text: [UInt8], as kind: ShopRequest, to port: UInt16, due: Double) {
        guard count < Self.maxCount,
            let connection = idle[port]?.popLast()?.connection ?? (try? HTTPConnection(port: port, isWaiting: false)),
            (try? connection.send(text)) != nil,
            cs_poller_add(poller, connection.descriptor, UInt64(connection.descriptor), 0) == 0
        else {
            return outcomes[kind, default: RequestOutcomes()].add(seconds: clock.seconds - due, failure: "not sent")
        }
        requests[connection.descriptor] = Request(kind: kind, connection: connection, port: port, due: due)
    }

    /// Waits up to `seconds` until something arrives, and reads it.
    func receive(for seconds: Double) {
        var ready: [cs_ready] = [cs_ready](repeating: cs_ready(), count: 64)
        // The poller rounds up to milliseconds, which would delay the next request. Short sleeps fill the last one.
        let nanoseconds: Int64 = Int64(max(0, seconds) * 1_000) * 1_000_000
        let readyCount: Int = Int(cs_poller_wait(poller, &ready, Int32(ready.count), nanoseconds))
        if readyCount == 0, nanoseconds == 0, seconds > 0 { usleep(UInt32(min(seconds * 1e6, 200))) }
        for entry in ready.prefix(max(0, readyCount)) {
            guard let request = requests[Int32(entry.tag)] else { continue }
            do {
                guard let status = try request.connection.receive() else { continue }
                let latency: Double = remove(request)
                outcomes[request.kind, default: RequestOutcomes()].add(seconds: latency, status: status)
                // A node may close the connection after a refusal.
                guard status < 300 || request.connection.field("connection") != "close" else { continue }
                idle[request.port, default: []].append((request.connection, clock.seconds))
            } catch { fail(request, error.description) }
        }
        if clock.seconds >= nextSweep { sweep() }
    }

    private func sweep() {
        let now: Double = clock.seconds
        nextSweep = now + 0.5
        idle = idle.mapValues { $0.filter { now - $0.since < Self.idleSeconds } }
        for request in requests.values where now - request.due > Double(Self.patienceSeconds) {
            fail(request, "timeout")
        }
    }

    private func fail(_ request: Request, _ cause: String) {
        let latency: Double = remove(request)
        outcomes[request.kind, default: RequestOutcomes()].add(seconds: latency, failure: cause)
    }

    /// Returns the request's latency in seconds.
    private func remove(_ request: Request) -> Double {
        cs_poller_remove(poller, request.connection.descriptor)
        requests[request.connection.descriptor] = nil
        return clock.seconds - request.due
    }
}
