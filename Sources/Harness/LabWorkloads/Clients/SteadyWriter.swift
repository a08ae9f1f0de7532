internal import ACSRuntime
package import ACSWorkloads
internal import Foundation

/// A client that writes to one node at a steady rate, on a thread of its own.
package final class SteadyWriter {
    private let port: UInt16
    private let interval: Double
    private let request: @Sendable (Int) -> [UInt8]
    private let stopping = DispatchSemaphore(value: 0)
    private let count = AtomicCount()
    /// `nil` after a write has failed.
    private let milliseconds = LockedBox<[Double]?>([])
    private var thread: SystemThread?

    /// Sends nothing before `start`.
    package init(port: UInt16, perSecond: Int, _ requests: RequestSeries) {
        self.port = port
        request = requests.text
        interval = 1 / Double(perSecond)
    }

    /// Connects, and sends the first request at once. `stop` must follow.
    package func start() throws(BenchmarkError) {
        let handover = Handover(try HTTPConnection(port: port, isWaiting: true))
        do throws(SystemThread.Refused) {
            thread = try SystemThread.start("steady-writer") { [interval, request, stopping, count, milliseconds] in
                let (connection, start) = (handover.take(), DispatchTime.now())
                while stopping.wait(timeout: start + Double(count.value) * interval) == .timedOut {
                    let stopwatch = Stopwatch()
                    guard let answer = try? connection.ask(request(count.value)), (200...299).contains(answer.status)
                    else {
                        milliseconds.value = nil
                        return
                    }
                    milliseconds.update { $0?.append(stopwatch.seconds * 1_000) }
                    count.add(1)
                }
            }
        } catch { throw .failed(error.description) }
    }

    /// The latency of each write so far. Throws if a write has failed, which ends the writer.
    package func latencyMilliseconds() throws(BenchmarkError) -> [Double] {
        guard let samples = milliseconds.value else { throw .failed("a write to port \(port) has failed") }
        return samples
    }

    /// Ends the writer, and returns the number of acknowledged writes.
    package func stop() -> Int {
        stopping.signal()
        thread.take()?.join()
        return count.value
    }
}
