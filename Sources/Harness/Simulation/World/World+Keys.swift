internal import ACSCluster
internal import Keys
internal import Transport

/// The keys of one node. They outlive its processes and its databases.
struct SimulatedKeys {
    /// As many keys as a ring takes. Every node is configured with the first one.
    static let all = (0..<UInt8(Keyring.maxCount)).compactMap {
        try? ClusterKey(Array(repeating: $0, count: ClusterKey.byteCount))
    }
    static let configured = Keyring(key: all[0])

    var file = KeyringFile(configured: configured)
    /// The ring of the transport.
    var ring = configured
    /// The keys that it may lack although others seal with them, and that it may seal with although others lack them.
    var mayLack: Set<KeyName> = []
    var mayKeep: Set<KeyName> = []

    mutating func forgetExemptions(for key: KeyName) {
        mayLack.remove(key)
        mayKeep.remove(key)
    }
}

/// Keyrings: nothing is encrypted, but a node reads only those nodes whose sealing key it has.
extension World {
    /// Reads the keyring file at the start of a process.
    func loadKeys(of node: SimulatedNode) -> KeyConfiguration {
        if options.without.contains(.keyringFile) { node.keys.file = SimulatedKeys().file }
        if rotationCount > 0 { useRing(node.keys.file.ring, on: node) }
        var configuration = KeyConfiguration(
            configured: SimulatedKeys.configured, saved: node.keys.file,
            firstTicket: UInt64(node.index) << 48 | UInt64(node.epoch) << 24)
        configuration.hasTickets = !options.without.contains(.keyTickets)
        configuration.includesAbsentMembers = !options.without.contains(.absentKeyHolders)
        if options.without.contains(.keyRetries) { configuration.retryLimit = .zero }
        if options.without.contains(.keyWatch) { configuration.watchInterval = .seconds(86_400) }
        return configuration
    }

    /// The process may die after the write, and before it learns of it.
    func save(_ file: KeyringFile, on node: SimulatedNode) {
        if !node.disk.isFull { node.keys.file = file }
        let longest = node.disk.slowUntil > now ? options.faults.slowCommit : .milliseconds(5)
        schedule(.keysSaved(isDone: !node.disk.isFull), on: node.index, in: generator.duration(in: .zero...longest))
    }

    /// As in the plugins, the removal of a key breaks the node's exchanges, and ZeroMQ starts anew with another sealing
    /// key. The answer to the request may get out before that.
    func changeRing(to ring: Keyring, on node: SimulatedNode) {
        say("\(node.name) has the keys \(ring.names)")
        stats.keyChanges += 1
        let isRestart = options.transport == .zmq && ring.first != node.keys.ring.first
        if isRestart || ring.entries.count < node.keys.ring.entries.count {
            perform(in: generator.duration(in: options.faults.delay)) { world in
                world.breakExchanges(of: node.index)
                if isRestart { world.breakConnections(of: node.index) }
            }
        }
        useRing(ring, on: node)
    }

    private func useRing(_ ring: Keyring, on node: SimulatedNode) {
        node.keys.ring = ring
        for other in present {
            for (sender, reader) in [(node, other), (other, node)] {
                let isReadable = reader.keys.ring.entries.contains(sender.keys.ring.first)
                network.setReadable(isReadable, sender.index, reader.index, at: now)
                if !isReadable { checkCutOff(reader, from: sender) }
            }
        }
    }
}
