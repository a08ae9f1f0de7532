@testable import ACSReplicatedData
@testable import ACSSimulation
import Transport

/// Three nodes write one record, repeat requests and hand rows to each other. Three twins do the same, but in place of a repeat
/// they get what the first execution has left, or nothing.
struct RepeatHistory {
    enum Kind {
        /// A repeat finds the record as its first execution did.
        case exact
        /// It finds any record of the same life. Clients write no more to a node that may show a repeat.
        case displacing
        /// Nodes repeat whatever they have, restart, and get single rows. Their twins then prove nothing.
        case free
    }

    private struct Request {
        let write: RecordWrite
        let key: IdempotencyKey
        /// The twin's record before and after the first execution.
        let before: EncodedRow?
        let after: EncodedRow?
    }

    private static let key = RowKey(.record, "things/one")
    private static let (count, tags) = (ArraySlice("count".utf8), ArraySlice("tags".utf8))

    private(set) var log: [String] = []
    private(set) var repeatCount = 0
    /// Whether the nodes list a value that their twins do not, or list it twice.
    private(set) var hasSurplusConflict = false
    private let kind: Kind
    private var isFree: Bool { kind == .free }
    private var closed: Set<Int> = []
    /// The increments that a repeated assignment has seen, a bit for each. They count on top of it or not.
    private var seenByRepeats: Int64 = 0
    private var generator: SeededGenerator
    private var nodes = (1...3).map { MemoryReplica(nodeID: NodeID($0 * 0x1111_1111_1111)) }
    private var twins = (1...3).map { MemoryReplica(nodeID: NodeID($0 * 0x1111_1111_1111)) }
    private var requests: [Request] = []
    /// The values that a write has seen and replaced. Whether they are listed too depends on the order of the merges.
    private var replaced: Set<String> = []
    /// What each node and its twin have written.
    private var versions: [[(EncodedRow, EncodedRow)]] = [[], [], []]
    private var number: Int64 = 0

    init(seed: UInt64, _ kind: Kind) {
        generator = SeededGenerator(seed: seed)
        self.kind = kind
    }

    private var wall: WallReading { WallReading(milliseconds: 1_000_000 + 1_000 * number) }

    private mutating func pick(_ count: Int) -> Int { Int.random(in: 0..<count, using: &generator) }

    /// Returns what is wrong at the end.
    mutating func play() -> String? {
        var state = GCState()
        for node in nodes { state.roster.admit(Roster.Replica(nodeID: node.nodeID, name: "node")) }
        for index in nodes.indices {
            (nodes[index].gc, twins[index].gc) = (ReplicaGC(state), ReplicaGC(state))
            _ = nodes[index].restart(wall, shareWriter: 100 + UInt64(index))
            _ = twins[index].restart(wall, shareWriter: 100 + UInt64(index))
        }
        if pick(4) > 0 {
            _ = write(someWrite(.create), on: 0)
            for index in 1...2 { deliver(from: 0, to: index) }
        }
        for _ in 0..<3 + pick(12) {
            number += 1
            let (node, choice) = (pick(3), pick(10))
            if choice < 5 {
                if closed.contains(node) { continue }
                // A client that is told something else may go on in another way.
                guard write(someWrite(), on: node) || isFree else { return nil }
            } else if choice < 8 {
                repeatRequest()
            } else {
                deliver(from: (node + 1 + pick(2)) % 3, to: node)
            }
        }
        return settle()
    }

    private mutating func someWrite(_ given: RecordWrite.Action? = nil) -> RecordWrite {
        let action = given ?? [.patch, .patch, .patch, .patch, .upsert, .create, .create, .delete][pick(8)]
        var write = RecordWrite(action, Self.key)
        var text = "\(action)"
        for kind in action == .delete ? [] : Set([pick(6), pick(6)].map { $0 == 3 ? 2 : $0 }).sorted() {
            if kind < 2 {
                write.changes.values.append((ArraySlice("f\(kind)".utf8), FieldValue(.integer(number))))
                text += " f\(kind)=\(number)"
            } else if kind == 2, pick(2) == 0 {
                let value = pick(4) == 0 ? FieldValue.null : FieldValue(.integer(number * 1_000_000))
                write.changes.values.append((Self.count, value))
                text += " count=\(value.count)"
            } else if kind == 2 {
                write.changes.operations.append((Self.count, .add(1 << number, within: .min ... .max)))
                text += " count+\(1 << number)"
            } else if kind == 4, pick(4) == 0 {
                let whole = StringSet([["a"], ["b"], ["a", "b"]][pick(3)]).value
                write.changes.values.append((Self.tags, whole))
                text += " tags=\(Self.text(whole))"
            } else if kind == 4 {
                let (element, isAdded) = (StringSet([["a", "b"][pick(2)]]), pick(2) == 0)
                let (adding, removing) = isAdded ? (element, StringSet()) : (StringSet(), element)
                write.changes.operations.append((Self.tags, .edit(adding: adding, removing: removing)))
                text += " tags\(isAdded ? "+" : "-")\(Self.text(element.value))"
            } else {
                write.changes.values.append((ArraySlice("f2".utf8), FieldValue(.integer(number % 2))))
                text += " f2=\(number % 2)"
            }
        }
        log.append("\(number): \(text)")
        return write
    }

    /// Returns whether the node has answered as its twin.
    private mutating func write(_ write: RecordWrite, on node: Int) -> Bool {
        log[log.count - 1] += " on \(node)"
        let key = pick(3) > 0 ? IdempotencyKey(hashOfKey: UInt128(number), fingerprint: UInt64(number)) : nil
        let before = twins[node].rows[Self.key.text]
        let isAlike = Self.shown(by: nodes[node]) == Self.shown(by: twins[node])
        let isWritten = !nodes[node].write([write], key: key, at: wall).rows.isEmpty
        _ = twins[node].write([write], key: key, at: wall)
        replaced.formUnion(Set(Self.values(before)).subtracting(Self.values(twins[node].rows[Self.key.text])))
        if let row = nodes[node].rows[Self.key.text], let twin = twins[node].rows[Self.key.text] {
            versions[node].append((row, twin))
        }
        if let key, isWritten {
            requests.append(Request(write: write, key: key, before: before, after: twins[node].rows[Self.key.text]))
        }
        return isAlike
    }

    private mutating func repeatRequest() {
        let open = nodes.indices.flatMap { node in
            requests.filter { request in
                nodes[node].rows[request.key.receipt.text] == nil && admits(request, on: node)
            }.map { (node, $0) }
        }
        guard let (node, request) = open.randomElement(using: &generator) else { return }
        log.append("\(number): repeat \(request.key.fingerprint) on \(node)")
        repeatCount += 1
        let before = nodes[node].rows[Self.key.text]
        _ = nodes[node].write([request.write], key: request.key, at: wall)
        guard kind == .displacing else {
            _ = twins[node].merge([request.after].compactMap(\.self), at: wall)
            return
        }
        replaced.formUnion(Set(Self.values(before)).subtracting(Self.values(nodes[node].rows[Self.key.text])))
        if request.write.changes.values.contains(where: { $0.name == Self.count }) {
            seenByRepeats |= (before?.record?[Self.count].count ?? 0) % 1_000_000
        }
        closed.insert(node)
        if pick(3) == 0 { _ = nodes[node].restart(wall, shareWriter: 200 + UInt64(log.count)) }
    }

    private func admits(_ request: Request, on node: Int) -> Bool {
        switch kind {
        case .exact: request.before == twins[node].rows[Self.key.text]
        case .displacing:
            request.before?.header.presenceStamp == nodes[node].rows[Self.key.text]?.header.presenceStamp
        case .free: true
        }
    }

    private mutating func deliver(from: Int, to: Int) {
        if closed.contains(from) { closed.insert(to) }
        // A stream brings earlier versions first.
        if pick(3) == 0, let (row, twin) = versions[from].randomElement(using: &generator) {
            log.append("an earlier version of \(from) to \(to)")
            _ = nodes[to].merge([row], at: wall)
            _ = twins[to].merge([twin], at: wall)
        }
        var rows = nodes[from].rows.values.sorted { $0.key < $1.key }.shuffled(using: &generator)
        let isSplit = pick(2) == 0
        if isFree, pick(3) == 0 { rows = Array(rows.prefix(1 + pick(3))) }
        log.append("\(from) to \(to)" + (isSplit ? ": \(rows.map { $0.key.text.string.prefix(6) })" : ""))
        for part in isSplit ? rows.map({ [$0] }) : [rows] { _ = nodes[to].merge(part, at: wall) }
        _ = twins[to].merge(twins[from].rows.values.sorted { $0.key < $1.key }, at: wall)
        if isFree, pick(6) == 0 { _ = nodes[to].restart(wall, shareWriter: 200 + UInt64(log.count)) }
    }

    private mutating func settle() -> String? {
        for _ in 0..<30 where nodes.contains(where: { $0.rows != nodes[0].rows }) {
            number += 1
            for node in [0, 1, 2].shuffled(using: &generator) { deliver(from: (node + 1 + pick(2)) % 3, to: node) }
        }
        guard nodes.allSatisfy({ $0.rows == nodes[0].rows }) else { return "the nodes differ" }
        if let conflict = Self.conflicts(on: nodes[0]).first(where: { $0.stamp.origin.isOfAliases }) {
            return "\(conflict) names no node"
        }
        guard !isFree else { return nil }
        for (from, to) in [(1, 0), (2, 0), (0, 1), (0, 2), (1, 0), (2, 0)] {
            _ = twins[to].merge(twins[from].rows.values.sorted { $0.key < $1.key }, at: wall)
        }
        let (found, expected) = (Self.shown(by: nodes[0]), Self.shown(by: twins[0]))
        let (ours, theirs) = (nodes[0].rows[Self.key.text]?.record, twins[0].rows[Self.key.text]?.record)
        let lacking = (theirs?[Self.count].count ?? 0) - (ours?[Self.count].count ?? 0)
        let isAbsorbed =
            lacking > 0 && lacking & ~seenByRepeats == 0
            && Self.withoutCount(found) == Self.withoutCount(expected)
        guard found == expected || isAbsorbed else { return "\(found) is shown, and not \(expected)" }
        let (listed, due) = (Self.lostValues(on: nodes[0]), Self.lostValues(on: twins[0]))
        hasSurplusConflict = !listed.allSatisfy(due.contains) || Set(listed).count < listed.count
        return due.allSatisfy { listed.contains($0) || replaced.contains($0) }
            ? nil : "\(listed) are listed, and not \(due)"
    }

    private static func withoutCount(_ shown: String) -> String { shown.replacing(/"count=\d+"(, )?/, with: "") }

    private static func conflicts(on node: MemoryReplica) -> [Conflict] {
        node.rows.values.compactMap { $0.record.flatMap(Conflict.init) }
    }

    /// What a counter or a set has lost depends on the order of the merges.
    private static func lostValues(on node: MemoryReplica) -> [String] {
        conflicts(on: node).filter { $0.field == ArraySlice("f0".utf8) || $0.field == ArraySlice("f1".utf8) }
            .map { "\(String(decoding: $0.field, as: UTF8.self))=\(text($0.lost))" }.sorted()
    }

    private static func shown(by node: MemoryReplica) -> String {
        node.rows[key.text]?.header.isDeleted == false ? values(node.rows[key.text]).description : "nothing"
    }

    private static func values(_ row: EncodedRow?) -> [String] {
        (row?.record?.values ?? []).map { "\(String(decoding: $0.name, as: UTF8.self))=\(text($0.value))" }
    }

    private static func text(_ value: FieldValue) -> String {
        value.type == .integer ? "\(value.count)" : String(decoding: value.bytes, as: UTF8.self)
    }
}
