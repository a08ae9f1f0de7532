internal import Glibc
import Transport
import TransportKit

/// The owner thread as other tasks see it: their orders, what has arrived, and counts.
final class ZMQPort: Sendable {
    /// How long the thread tries to bind its ports again after a change of the first key.
    private static let rebindLimit: Duration = .seconds(2)

    let configuration: ZMQTransportConfiguration
    let inlets: Inlets
    let orders: ZMQOrders
    let figures = ZMQFigures()

    /// Throws `failed` when the system is out of descriptors.
    init(_ configuration: ZMQTransportConfiguration) throws(TransportError) {
        self.configuration = configuration
        let arrivalBytes = PerChannel(
            membership: configuration.maxMembershipArrivalBytes, replication: configuration.maxReplicationArrivalBytes)
        // `maxExchanges` bounds the open exchanges. The queue may also hold exchanges that are over already.
        inlets = Inlets(maxArrivalBytes: arrivalBytes, maxExchanges: 8 * configuration.maxExchanges)
        orders = try ZMQOrders(maxWaitingBytes: configuration.maxWaitingBytes)
    }

    /// Counts a message that is dropped before it reaches the thread.
    func drop(_ cause: DropCause) {
        inlets.events.dropped(cause)
        orders.wake()
    }

    /// See `Transport.exchange`.
    func exchange(on channel: Channel, with peer: PeerAddress) async throws(ExchangeError) -> any Exchange {
        let pipe = ExchangeStream.makePipe(isOpen: false, owner: orders)
        guard figures.takePlace(limit: configuration.maxExchanges) else { throw .busy }
        let exchange = PipeExchange(peer: peer, pipe: pipe) { [figures] in figures.releasePlace() }
        guard orders.open(pipe, on: channel, with: peer) else { throw .closed }
        try await pipe.waitUntilOpen()
        return exchange
    }

    /// Counts of the messages that were moved, and of those that wait here or in the thread.
    var stats: TransportStats {
        var stats = figures.stats
        for channel in Channel.allCases {
            let wanted = orders.waiting(on: channel)
            stats[channel].sendQueue.messages += wanted.messages
            stats[channel].sendQueue.bytes += wanted.bytes
        }
        inlets.complete(&stats)
        return stats
    }

    /// Runs the loop on a thread of its own until the calling task is cancelled or a fatal error occurs.
    /// Returns after the thread has ended.
    func run(_ loop: ZMQLoop) async throws(TransportError) {
        let handed = HandedOver(loop: loop)
        let result = await withTaskCancellationHandler {
            await runThread(handed)
        } onCancel: {
            orders.stop()
        }
        inlets.events.dropped(.sendQueueFull, count: orders.finish())
        figures.publish(acceptedExchanges: 0)
        inlets.finish()
        try result.get()
    }

    private func runThread(_ handed: HandedOver) async -> Result<Void, TransportError> {
        do throws(TransportError) {
            return try await OwnerThread.run { self.runLoops(from: handed.loop) }
        } catch {
            handed.loop.close()
            return .failure(error)
        }
    }

    /// Runs one loop for each first key, on the owner thread.
    private func runLoops(from first: ZMQLoop) -> Result<Void, TransportError> {
        do throws(TransportError) {
            var next = try first.run(peers: [])
            while let succession = next {
                figures.publish(acceptedExchanges: 0)
                next = try makeLoop(succession).run(peers: succession.peers)
            }
            return .success(())
        } catch {
            return .failure(error)
        }
    }

    /// The ports were free for a moment, so another socket may hold one of them briefly.
    private func makeLoop(_ succession: ZMQLoop.Succession) throws(TransportError) -> ZMQLoop {
        let end = ContinuousClock.now + Self.rebindLimit
        while true {
            do throws(TransportError) {
                return try ZMQLoop(port: self, succession.configuration, traffic: succession.traffic)
            } catch {
                guard ContinuousClock.now < end else { throw error }
                usleep(20_000)
            }
        }
    }

    /// `@unchecked Sendable`: made before its thread starts, and then used by that thread only.
    private struct HandedOver: @unchecked Sendable {
        let loop: ZMQLoop
    }
}
