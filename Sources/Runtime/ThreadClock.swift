internal import Glibc

/// The processor time of one thread. Any thread may read it.
package struct ThreadClock: Sendable {
    private let id: Int32?

    /// The clock of the calling thread.
    package init() {
        var id: Int32 = 0
        self.id = pthread_getcpuclockid(pthread_self(), &id) == 0 ? id : nil
    }

    /// Zero once the thread has ended.
    package var time: Duration {
        var time: timespec = timespec()
        guard let id, clock_gettime(id, &time) == 0 else { return .zero }
        return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
    }
}
