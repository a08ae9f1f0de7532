internal import ACSRuntime
internal import AutoClusterSyncNode
internal import ServiceLifecycle

/// Keeps the `RateHistory` of a node.
struct RateService: Service {
    let history: LockedBox<RateHistory>
    let http: HTTPMetrics
    let feed: EventFeed

    /// Runs until told to stop.
    func run() async {
        await cancelWhenGracefulShutdown {
            let clock = EngineClock()
            while await SecondTick.next(after: .seconds(RateHistory.intervalSeconds - 1)) {
                let totals = RateHistory.Totals(
                    requests: http.clientRequestCount, localChanges: feed.localChanges.value,
                    remoteChanges: feed.remoteChanges.value)
                history.value.note(totals, at: clock.now)
            }
        }
    }
}
