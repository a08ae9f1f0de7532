internal import ACSMembership
internal import ACSRuntime
internal import AutoClusterSyncNode

extension NodeDriver {
    /// Asks all members for an ack, and reports each name once. Returns after `limit`, or when the task is cancelled.
    func pingAll(within limit: Duration, onAck: @escaping @Sendable (String) -> Void) async {
        let (id, names) = (UInt32.random(in: .min ... .max), LockedBox<Set<String>>([]))
        await withTaskGroup(of: Void.self) { group in
            group.addTask {
                await self.watchMembers(after: .ping(id: id, timeout: limit)) { event in
                    guard case .serf(.acknowledged(id, let name)) = event else { return }
                    if names.value.insert(name).inserted { onAck(name) }
                }
            }
            try? await Task.sleep(for: limit)
            group.cancelAll()
        }
    }
}
