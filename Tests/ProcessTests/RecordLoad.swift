import ACSRuntime
import Testing

/// Writes a few records with a counter, a set and history through all nodes of a cluster, and keeps a ledger for each
/// record. Each node takes one write at a time.
actor RecordLoad {
    static let declaration = "{tallies: {fields: {count: counter, tags: set, note: string}, history: 1d}}"

    private struct Version: Decodable { var record: RecordLedger.Record }

    private var ledgers = Array(repeating: RecordLedger(), count: 4)
    private var writeCounts: [Int: Int] = [:]

    var acknowledgedCount: Int { ledgers.map(\.acknowledged.count).reduce(0, +) }
    var unknownCount: Int { ledgers.map(\.unknown.count).reduce(0, +) }

    func run(on node: Int, _ client: HTTPClient, until stop: AtomicFlag) async {
        while !stop.isSet {
            _ = await write(on: node, client)
            try? await Task.sleep(for: .milliseconds(30))
        }
    }

    func write(on node: Int, _ client: HTTPClient) async -> WriteLedger.Outcome {
        let number = writeCounts[node, default: 0]
        writeCounts[node] = number + 1
        let id = number % ledgers.count
        // After an unknown outcome the client takes new elements.
        let tag = "\(node).\(ledgers[id].unknown.count { $0.node == node }).\(number % 3)"
        let write = RecordLedger.Write(
            node: node, tag: tag, isAdding: !ledgers[id].tags.contains(tag),
            note: number % 5 == 0 ? "write \(number) on node-\(node + 1)" : nil)
        let outcome = await Self.send(write, to: id, client)
        ledgers[id].note(outcome, of: write)
        return outcome
    }

    private static func send(_ write: RecordLedger.Write, to id: Int, _ client: HTTPClient) async -> WriteLedger.Outcome
    {
        let tags = #"{"\#(write.isAdding ? "$add" : "$remove")": ["\#(write.tag)"]}"#
        let note = write.note.map { #", "note": "\#($0)""# } ?? ""
        do {
            let answer = try await client.send(
                "PATCH", "/api/tallies/\(id)?create=true", #"{"count": {"$add": 1}, "tags": \#(tags)\#(note)}"#)
            #expect(!(400..<500).contains(answer.status), "\(answer.text)")
            return LoadClient.outcome(of: answer)
        } catch HTTPClient.Failed.notConnected {
            return .refused
        } catch {
            return .unknown
        }
    }

    /// The faults in the records of one node, after the cluster has settled.
    func faults(on node: Int, _ client: HTTPClient) async throws -> [String] {
        var faults: [String] = []
        for (id, ledger) in ledgers.enumerated() {
            let answer = try await client.get("/api/tallies/\(id)")
            let record: RecordLedger.Record = answer.status == 404 ? .init() : try answer.value()
            var history: [Version] = []
            var page = answer.status == 404 ? nil : "/api/tallies/\(id)/history?limit=100"
            while let path = page {
                let answer = try await client.get(path)
                history += try answer.value() as [Version]
                page = answer.nextPage
            }
            faults += ledger.faults(in: record, history: history.map(\.record), on: node).map { "record \(id): \($0)" }
        }
        return faults
    }
}

extension TestCluster {
    /// Declares the collection of a `RecordLoad` on all nodes. From now on `converged` also judges its records.
    @discardableResult
    func addRecordLoad() throws -> RecordLoad {
        try declare(RecordLoad.declaration)
        let load = RecordLoad()
        recordLoad = load
        return load
    }

    /// Creates a todo on a node, and makes one write of the record load there, if there is one.
    func write(_ externID: String, _ text: String = "x", on index: Int) async throws {
        try await self[index].create(externID, text)
        if recordLoad != nil { try await writeRecord(on: index) }
    }

    func checkRecordLoad() async throws {
        guard let recordLoad else { return }
        for index in running {
            let faults = try await recordLoad.faults(on: index, self[index].client)
            try #require(faults.prefix(10) == [], "\(members[index].name)")
        }
    }

    /// A new cluster refuses its first record until it knows the versions of all members.
    func writeRecord(on index: Int) async throws {
        let load = try #require(recordLoad)
        try await eventually("\(members[index].name) takes a record") {
            await load.write(on: index, self[index].client) == .acknowledged
        }
    }
}
