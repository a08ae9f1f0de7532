internal import ACSRuntime

extension Store {
    /// From now on each write of a client fails with `closed` when its turn comes, also one that waits already. Returns when
    /// those that have begun have their results, or when the task is cancelled.
    package func refuseClients() async {
        _ = writer.queue.refusesClients.setFirst()
        while writer.queue.owesClients.isSet, (try? await Task.sleep(for: .milliseconds(10))) != nil {}
    }
}
