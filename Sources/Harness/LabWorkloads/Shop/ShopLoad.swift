internal import ACSRuntime
package import ACSWorkloads

/// Requests at a fixed rate, on a thread of their own.
///
/// The loop is open: no request waits for an earlier answer, and its latency begins when it was due.
package final class ShopLoad {
    private let isStopping: AtomicFlag = AtomicFlag()
    private let outcomes: LockedBox<[ShopRequest: RequestOutcomes]> = LockedBox([:])
    private var thread: SystemThread?

    /// Starts to send `kinds` in turn. One request in `sumPeriod` is a sum instead. `clientCount` closes the loop: a
    /// request is left out while so many are open, and `stop` abandons the open ones.
    package init(
        ports: [UInt16], orders: ShopOrders, perSecond: Int, clientCount: Int? = nil,
        kinds: [ShopRequest], sumPeriod: Int? = nil
    ) throws(BenchmarkError) {
        let handover: Handover<OpenRequests> = Handover(try OpenRequests())
        // Other seeds than those of earlier loads, whose pages and tokens a node may have cached.
        let firstSeed: Int = Int.random(in: 0..<1_000_000_000)
        do throws(SystemThread.Refused) {
            thread = try SystemThread.start("shop-load") { [isStopping, outcomes] in
                let open: OpenRequests = handover.take()
                var (tickCount, sentCount): (Int, Int) = (0, 0)
                while !isStopping.isSet {
                    let due: Double = Double(tickCount) / Double(perSecond)
                    open.receive(for: min(0.05, due - open.clock.seconds))
                    guard open.clock.seconds >= due else { continue }
                    tickCount += 1
                    guard open.count < clientCount ?? .max else { continue }
                    let isSum: Bool = sumPeriod.map { sentCount % $0 == 0 } ?? false
                    let request: ShopRequest = isSum ? .sum : kinds[sentCount % kinds.count]
                    let port: UInt16 = ports[ShopOrders.scrambled(sentCount) % ports.count]
                    open.send(request.text(firstSeed + sentCount, in: orders), as: request, to: port, due: due)
                    sentCount += 1
                }
                while clientCount == nil, open.count > 0 { open.receive(for: 0.05) }
                outcomes.value = open.outcomes
            }
        } catch { throw .failed(error.description) }
    }

    deinit {
        isStopping.set()
        thread?.detach()
    }

    /// Sends no further request.
    package func stop() { isStopping.set() }

    /// Stops, and waits until each request has an outcome.
    package func finish() -> [ShopRequest: RequestOutcomes] {
        stop()
        thread.take()?.join()
        return outcomes.value
    }
}
