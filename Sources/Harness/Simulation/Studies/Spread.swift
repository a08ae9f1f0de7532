internal import ACSReplicatedData
internal import Transport

/// How long writes take to reach the nodes of a cluster. Only todos that are written once are measured.
package struct Spread: Sendable {
    private struct Write: Sendable {
        var committedAt: EngineInstant
        /// The number of nodes that are to have it.
        let nodeCount: Int
        var count = 1
        var half: Duration?
        var most: Duration?
        var all: Duration?
    }

    private var writes: [ByteString: Write] = [:]

    package init() {}

    mutating func committed(_ key: ByteString, for nodeCount: Int, at now: EngineInstant) {
        // Clients write shared todos again and again.
        guard writes[key] == nil, !key.string.hasPrefix("shared"), !key.string.contains(":shared") else { return }
        writes[key] = Write(committedAt: now, nodeCount: nodeCount)
    }

    mutating func merged(_ key: ByteString, at now: EngineInstant) {
        guard var write = writes[key] else { return }
        write.count += 1
        let time = now - write.committedAt
        if write.half == nil, write.count * 2 >= write.nodeCount { write.half = time }
        if write.most == nil, write.count * 100 >= write.nodeCount * 99 { write.most = time }
        if write.count == write.nodeCount { write.all = time }
        writes[key] = write
    }

    /// Writes that were measured.
    package var count: Int { writes.count }
    /// Writes that have not reached every node yet.
    package var unfinishedCount: Int { writes.values.count { $0.all == nil } }
    /// For each write the time until half of the nodes had it, in ascending order. Writes that got less far are left
    /// out.
    package var halfTimes: [Duration] { writes.values.compactMap(\.half).sorted() }
    /// The same for 99 % of the nodes.
    package var mostTimes: [Duration] { writes.values.compactMap(\.most).sorted() }
    /// The same for all nodes.
    package var allTimes: [Duration] { writes.values.compactMap(\.all).sorted() }
}
