import ACSReplicatedData
import ACSTestSupport
import Testing
import Transport

@Suite("Random histories of one record")
struct RecordHistoryTests {
    /// What a client has asked for, and what its node knew then.
    private struct Request {
        let stamp: Stamp
        let seen: Set<Int>
        /// The latest create that it knew. For an increment, that of the node's first one which still counts.
        var life: Stamp
        var isCreate = false
        var isDelete = false
        var name: String?
        var stock: Int64?
        var amount: Int64?
        var tags: [String: Bool] = [:]
    }

    /// What clients expect of a node that knows some requests.
    private struct Expectation {
        let life: Stamp?
        /// The requests that no delete has ended, the latest last.
        let living: [(index: Int, request: Request)]

        init(_ known: Set<Int>, _ all: [Request]) {
            let requests = known.map { (index: $0, request: all[$0]) }.sorted { $0.request.stamp < $1.request.stamp }
            let end = requests.last { $0.request.isDelete }?.request.stamp ?? .least
            living = requests.filter { $0.request.life > end }
            life = living.last { $0.request.isCreate }?.request.stamp
        }

        var name: String { living.compactMap(\.request.name).last ?? "default" }

        var stock: Int64 {
            let base = living.last { $0.request.stock != nil }?.request
            let unseen = living.filter { base?.seen.contains($0.index) != true }
            return unseen.compactMap(\.request.amount).reduce(base?.stock ?? 0, +)
        }

        var tags: Set<String> {
            let latest = living.reduce([String: Bool]()) { $0.merging($1.request.tags) { $1 } }
            return Set(latest.filter(\.value).keys)
        }
    }

    private struct Replica {
        var record: UserRecord?
        var known: Set<Int> = []
    }

    /// Nodes whose clocks differ, and whose messages come late, twice or never.
    private struct History {
        var random: RandomRecords
        var replicas: [Replica]
        var sent: [Replica] = []
        var requests: [Request] = []
        var conflicts: [Conflict] = []
        var lostNames: Set<String> = []

        init(seed: UInt64) {
            (random, replicas) = (RandomRecords(seed: seed), Array(repeating: Replica(), count: 3 + Int(seed % 2)))
        }

        mutating func write(on node: Int) throws {
            let (old, shown) = (replicas[node], Expectation(replicas[node].known, requests))
            let wall = Int64(1 + requests.count + [0, 3, 0, 9][node])
            let latest = old.known.map { requests[$0].stamp.time.milliseconds }.max() ?? 0
            let writer = Writer(node + 1, at: max(wall, latest + 1))
            var request = Request(stamp: writer.stamp, seen: old.known, life: shown.life ?? writer.stamp)
            let (text, number) = ("name \(requests.count)", Int64(random.pick(200) - 100))
            let (one, two) = (["a", "b", "c"][random.pick(3)], ["d", "e"][random.pick(2)])
            var changes = FieldChanges()
            switch shown.life == nil ? random.pick(3) : 1 + random.pick(9) {
            case 0: break
            case 1, 3: (request.name, changes) = (text, .name(text))
            case 2, 4, 5:
                (request.amount, changes) = (number, .add(number))
                let first = shown.living.first {
                    $0.request.amount != nil && $0.request.stamp.origin == writer.stamp.origin
                }
                request.life = first?.request.life ?? request.life
            case 6: (request.stock, changes) = (number, .stock(number))
            case 7:
                let (added, removed) = number < 0 ? (one, two) : (two, one)
                (request.tags, changes) = ([added: true, removed: false], .edit(adding: [added], removing: [removed]))
            case 8:
                for tag in shown.tags.symmetricDifference([one, two]) { request.tags[tag] = !shown.tags.contains(tag) }
                changes = .tags([one, two])
            default: request.isDelete = true
            }
            request.isCreate = shown.life == nil
            if let record = old.record, !request.isCreate {
                replicas[node].record = request.isDelete ? writer.delete(record) : try writer.write(changes, to: record)
            } else {
                replicas[node].record = try writer.create(changes, over: old.record)
            }
            replicas[node].known.insert(requests.count)
            requests.append(request)
            sent.append(replicas[node])
            check(node)
        }

        mutating func receive(_ other: Replica, on node: Int) {
            guard let theirs = other.record else { return }
            let own = replicas[node].record ?? theirs
            replicas[node] = Replica(record: own.merged(with: theirs), known: replicas[node].known.union(other.known))
            for conflict in own.conflicts(with: theirs) {
                conflicts.append(conflict)
                let lost = String(decoding: conflict.lost.bytes, as: UTF8.self)
                guard conflict.field == Product.name, lostNames.insert(lost).inserted else { continue }
                let isOrdinary = isOverwritten(lost, among: replicas[node].known)
                #expect(!isOrdinary, "\(lost) is no conflict")
            }
            sent.append(replicas[node])
            check(node)
        }

        /// Whether one of these requests has seen the name, and has written another one or has deleted the record.
        func isOverwritten(_ name: String, among known: Set<Int>) -> Bool {
            guard let index = requests.firstIndex(where: { $0.name == name }) else { return true }
            return known.map { requests[$0] }.contains { $0.seen.contains(index) && ($0.isDelete || $0.name != nil) }
        }

        private func check(_ node: Int) {
            let expected = Expectation(replicas[node].known, requests)
            guard let record = replicas[node].record else { return }
            #expect(record.createdAtMilliseconds == expected.life?.time.milliseconds)
            guard !record.isDeleted else { return }
            #expect(record.name == expected.name)
            #expect(record.stock == expected.stock)
            #expect(record.tags == StringSet(Array(expected.tags)))
        }

        /// `isSequential`: each write has seen all earlier ones.
        mutating func run(isSequential: Bool) throws {
            var last = Replica()
            for _ in 0..<40 {
                let node = random.pick(replicas.count)
                if !sent.isEmpty, random.pick(2) == 0 {
                    receive(sent[sent.count - 1 - random.pick(min(sent.count, 8))], on: node)
                    continue
                }
                if isSequential { receive(last, on: node) }
                try write(on: node)
                last = replicas[node]
            }
            for node in replicas.indices { receive(replicas[node], on: 0) }
            for node in replicas.indices { receive(replicas[0], on: node) }
            #expect(Set(replicas.map(\.record)).count == 1)
        }
    }

    @Test("each node shows what its clients expect, and each lost name is listed", arguments: [0, 100] as [UInt64])
    func concurrent(firstSeed: UInt64) throws {
        var lostCount = 0
        for seed in firstSeed..<firstSeed + 100 {
            var history = History(seed: seed)
            try history.run(isSequential: false)
            let last = history.replicas[0]
            for name in history.requests.compactMap(\.name) where name != last.record?.name {
                let hasTrace = history.lostNames.contains(name) || history.isOverwritten(name, among: last.known)
                #expect(hasTrace, "seed \(seed): \(name)")
            }
            lostCount += history.lostNames.count
        }
        #expect(lostCount > 20)
    }

    @Test("writes that follow each other make no conflict, however late their copies come")
    func sequential() throws {
        for seed: UInt64 in 0..<60 {
            var history = History(seed: seed)
            try history.run(isSequential: true)
            #expect(history.conflicts == [], "seed \(seed)")
        }
    }
}
