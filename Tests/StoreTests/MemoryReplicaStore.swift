import ACSReplicatedData
import ACSSimulation
import ACSSimulationSupport
import ACSTestSupport
import Foundation
import Transport

/// The replica in memory, with the interface of a store. Tests compare the real store with it.
///
/// `@unchecked Sendable`: all state is used under `lock` only.
final class MemoryReplicaStore: ReplicaStore, @unchecked Sendable {
    let nodeID: NodeID
    private let lock = NSLock()
    private let wallClock: @Sendable () -> WallReading
    private var replica: MemoryReplica
    private var committedRows: [EncodedRow] = []

    init(nodeID: NodeID, wallClock: @escaping @Sendable () -> WallReading) {
        self.nodeID = nodeID
        replica = MemoryReplica(nodeID: nodeID)
        self.wallClock = wallClock
    }

    var summary: TreeSummary { lock.withLock { replica.summary } }
    var todoCount: Int { lock.withLock { replica.rows.values.count { !$0.row.isDeleted } } }

    func takeCommitted() -> [EncodedRow] {
        lock.withLock {
            defer { committedRows = [] }
            return committedRows
        }
    }

    func create(_ key: ByteString, _ text: ByteString) -> Bool {
        write { $0.create(key, text: text, at: $1) }
    }

    func update(_ key: ByteString, text: ByteString?, isCompleted: Bool?) -> Bool {
        guard text != nil || isCompleted != nil else { return lock.withLock { replica.visible(key) != nil } }
        return write { $0.update(key, text: text, completed: isCompleted, at: $1) }
    }

    func delete(_ key: ByteString) -> Bool { write { $0.delete(key, at: $1) } }

    func merge(_ rows: [EncodedRow], from floor: Watermark = Watermark()) -> MergeOutcome {
        lock.withLock { replica.merge(rows, from: floor, at: wallClock()) }
    }

    func answer(_ question: StoreQuestion) -> StoreAnswer {
        lock.withLock { replica.answer(question, at: wallClock()) }
    }

    private func write(_ body: (inout MemoryReplica, WallReading) -> EncodedRow?) -> Bool {
        lock.withLock {
            guard let row = body(&replica, wallClock()) else { return false }
            committedRows.append(row)
            return true
        }
    }
}
