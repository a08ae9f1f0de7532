internal import ACSAPIValues
internal import ACSCluster
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import HummingbirdCore

/// Takes the requests of the command `import`, and tells it how large the next one may be.
final class ImportEndpoints: Sendable {
    /// The answer to a dry run names so many ids for each kind of change.
    private static let exampleCount: Int = 10

    private let node: Node
    private let feed: EventFeed
    private let log: ImportLog
    private let otherWriters: LockedBox<OtherWriters> = LockedBox(OtherWriters())
    /// The import that has caught up last, the time of its latest request, and the result.
    private let caughtUp: LockedBox<(run: String, at: ContinuousClock.Instant, notAsked: [String])?> = LockedBox(nil)
    /// One request writes while the next one is read. So `otherWriters` can tell whose changes the store has counted.
    private let turns: AsyncSemaphore = AsyncSemaphore(1, maximumWaiting: 1_024)

    init(_ node: Node, feed: EventFeed) { (self.node, self.feed, log) = (node, feed, ImportLog(node.logger)) }

    var ofTodos: Endpoint {
        Endpoint(.importTodos) { [self] arguments in
            if arguments.body.boolean("dry_run") == true { return try await foresee(arguments.body.objects("todos")) }
            let todos: [TodoWrite] = arguments.body.objects("todos").map(Self.todo)
            let (counts, size) = try await write {
                let created: Int = try await node.writeLocally(todos)
                return ImportCounts(created: created, skipped: todos.count - created)
            }
            log.add(counts, to: "todos", by: arguments)
            return .json(
                .ok,
                [
                    "created": .integer(counts.created), "skipped": .integer(counts.skipped),
                    "max_bytes": size,
                ])
        }
    }

    func ofRecords(_ resources: [String: RecordResource]) -> Endpoint {
        Endpoint(.importRecords()) { [self] arguments in
            guard let rules = resources[arguments.text("collection") ?? ""]?.rules else {
                throw Problem.noSuchCollection
            }
            // The other connections of this event loop must not wait for so many checks.
            var (writes, partial): ([RecordWrite], [(index: Int, row: PartialRow)]) = try await Task.detached {
                [body = arguments.body, writer = arguments.caller.name(in: rules.declaration)] in
                try Self.writes(body, rules, by: writer)
            }.value
            if arguments.text(Operation.Parameter.importMode.name) != nil {
                for index in writes.indices { writes[index].uniqueKey = nil }
            }
            let isDryRun: Bool = arguments.body.boolean("dry_run") == true
            var notAsked: [String] = []
            if writes.isEmpty {
                if isDryRun { notAsked = try await node.catchUp(on: nil) }
            } else if !rules.declaration.layout.counters.isEmpty {
                notAsked = try await catchUp(on: rules.declaration.name, for: arguments)
            }
            // A refusal comes before the first write, so that the caller's counts stay right.
            try await checkAll(writes, partial, rules)
            if !rules.declaration.layout.counters.isEmpty, arguments.body.boolean("force") != true,
                try node.mayLackIncrements(notAsked: notAsked)
            {
                // The totals are compared with those of the record that has the key.
                for index in writes.indices where writes[index].uniqueKey?.selectsRecord == true {
                    if let holder = try await writes[index].foreseen(by: rules, on: node)?.record {
                        writes[index].key = holder.key
                    }
                }
                let increments: [LastIncrements] = arguments.body.objects("records").map(LastIncrements.init(line:))
                do {
                    try await node.refuseTotals(in: Array(zip(writes, increments)), by: rules, notAsked: notAsked)
                } catch {
                    caughtUp.update { $0 = nil }
                    throw error
                }
            }
            if isDryRun { return try await foresee(writes, rules, notAsked: notAsked) }
            let (counts, size) = try await write { try await carryOut(writes, rules) }
            log.add(counts, to: rules.declaration.name, by: arguments)
            return .json(
                .ok,
                .object(ifAny: [
                    "created": .integer(counts.created), "updated": .integer(counts.updated),
                    "deleted": .integer(counts.deleted), "max_bytes": size, "not_asked": JSONValue.notAsked(notAsked),
                ]))
        }
    }

    /// Throws a 422 unless the row meets a record that it fits. A row that is only skipped fits any.
    private func check(_ row: PartialRow, of write: RecordWrite, at index: Int, _ rules: RecordRules) async throws {
        let record: UserRecord? = try await write.livingRow(in: rules.declaration.layout, on: node)?.record
        guard record == nil || write.action == .sync else { return }
        let faults: [RequestFault] = row.faults(over: record)
        guard faults.isEmpty else { throw Self.error(faults, ofRecord: index) }
    }

    /// Throws the problem of the first row that the stored records refuse, with a list of all such rows.
    private func checkAll(_ writes: [RecordWrite], _ partial: [(index: Int, row: PartialRow)], _ rules: RecordRules)
        async throws
    {
        var rest: ArraySlice<(index: Int, row: PartialRow)> = partial[...]
        let hasKey: Bool = !rules.declaration.key.isEmpty
        guard hasKey || !rest.isEmpty else { return }
        var first: Problem?
        var listed: [JSONValue] = []
        for (index, write) in writes.enumerated() {
            let problem: Problem
            do {
                if rest.first?.index == index { try await check(rest.removeFirst().row, of: write, at: index, rules) }
                if hasKey, write.action == .sync, write.uniqueKey?.selectsRecord != true {
                    _ = try await write.foreseen(by: rules, on: node)
                }
                continue
            } catch let error as NodeError where error.code == .invalid {
                problem = Problem(error)
            } catch let conflict as Problem {
                problem = conflict
            }
            first = first ?? problem
            var entry = JSONObject([("index", JSONValue.integer(index))])
            if listed.count < Self.exampleCount {
                let fault: RequestFault? = problem.faults.first
                entry.append("message", .string(fault?.message ?? problem.detail))
                entry.append("location", .string("body" + (fault?.location.drop { $0 != "]" }.dropFirst() ?? "")))
                if fault?.value == JSONValue.null { entry.append("value", .null) }
            }
            listed.append(.object(entry))
        }
        first?.members.append(Operation.faultyRecordsMember, .array(listed))
        if let first { throw first }
    }

    /// `faults` have the locations that they would have in a body of their own.
    private static func error(_ faults: [RequestFault], ofRecord index: Int) -> NodeError {
        NodeError(
            faults: faults.map {
                let location: String = "body.records[\(index)]" + $0.location.dropFirst("body".count)
                return RequestFault(message: $0.message, location: location, value: $0.value)
            })
    }

    /// Catches up once for the requests of one import. Later comparisons would wait for its own rows to spread.
    private func catchUp(on collection: String, for arguments: Arguments) async throws -> [String] {
        guard let run = arguments.text(Operation.Parameter.importRun.name).map({ "\(collection)/\($0)" }) else {
            return try await node.catchUp(on: collection)
        }
        let notAsked: [String]
        if let last = caughtUp.value, last.run == run, last.at.duration(to: .now) < .seconds(10) {
            notAsked = last.notAsked
        } else {
            notAsked = try await node.catchUp(on: collection)
        }
        caughtUp.update { $0 = (run, .now, notAsked) }
        return notAsked
    }

    /// Returns the counts, and the size of the next request. Large commits write far fewer pages. But other writes wait for
    /// them, and they overrun peers and readers of events.
    private func write(_ body: () async throws -> ImportCounts) async throws -> (ImportCounts, JSONValue) {
        try await turns.run {
            let counts: ImportCounts = try await body()
            let (own, all) = (counts.created + counts.updated + counts.deleted, node.figures?.changedRowCount ?? 0)
            guard !otherWriters.update({ $0.areActive(afterCreating: own, changedRowCount: all, at: .now) }),
                await feed.figures.readers == 0, await node.look({ core, _ in core.replication.peers.isEmpty }) != false
            else { return (counts, .integer(Operation.sharedImportBytes)) }
            return (counts, .integer(Operation.maximumImportBytes))
        }
    }

    private func carryOut(_ writes: [RecordWrite], _ rules: RecordRules) async throws -> ImportCounts {
        var counts: ImportCounts = ImportCounts()
        for (index, outcome) in try await node.writeLocally(each: writes, by: rules).enumerated() {
            switch outcome {
            case .exists(let holder) where writes[index].action == .sync: throw writes[index].takenKey(by: holder.key)
            case .created: counts.created += 1
            case .updated: counts.updated += 1
            case .deleted: counts.deleted += 1
            case .unchanged, .exists, .missing, .refused, .rejected, .replayed: counts.skipped += 1
            }
        }
        return counts
    }

    /// The answer to a dry run. It only reads, so other writes need not wait for it.
    private func foresee(_ writes: [RecordWrite], _ rules: RecordRules, notAsked: [String]) async throws -> Response {
        var (created, updated, deleted): ([String], [String], [String]) = ([], [], [])
        for write in writes {
            guard let (record, values) = try await write.foreseen(by: rules, on: node) else {
                if write.action != .delete { created.append(write.key.id) }
                continue
            }
            if write.action == .delete { deleted.append(write.key.id) }
            if values.contains(where: { record[$0.name] != $0.value }) { updated.append(record.key.id) }
        }
        return .json(
            .ok,
            .object(ifAny: [
                "created": .integer(created.count), "updated": .integer(updated.count),
                "deleted": .integer(deleted.count), "max_bytes": .integer(Operation.sharedImportBytes),
                "created_ids": Self.examples(created), "updated_ids": Self.examples(updated),
                "deleted_ids": Self.examples(deleted), "not_asked": JSONValue.notAsked(notAsked),
            ]))
    }

    private func foresee(_ todos: [JSONObject]) async throws -> Response {
        var (created, seen): ([String], Set<ByteString>) = ([], [])
        for id in todos.compactMap({ $0.string("extern_id") }) where seen.insert(ByteString(id)).inserted {
            if try await node.todo(.externID(id)) == nil { created.append(id) }
        }
        return .json(
            .ok,
            [
                "created": .integer(created.count), "skipped": .integer(todos.count - created.count),
                "max_bytes": .integer(Operation.sharedImportBytes), "created_ids": Self.examples(created),
            ])
    }

    private static func examples(_ ids: [String]) -> JSONValue {
        .array(ids.prefix(exampleCount).map(JSONValue.string))
    }

    private static func todo(_ object: JSONObject) -> TodoWrite {
        var write: TodoWrite = TodoWrite(
            .create, .externID(object.string("extern_id") ?? ""), text: object.string("todo"),
            isCompleted: object.boolean("completed"))
        write.createdAtMilliseconds = object.string("created_at").flatMap(Timestamp.parse)
        return write
    }

    /// The writes, and the partial rows among them. Throws a 422 with the faults of the first record that has any.
    private static func writes(_ body: JSONObject, _ rules: RecordRules, by writer: String) throws(NodeError) -> (
        [RecordWrite], [(index: Int, row: PartialRow)]
    ) {
        let updates: Bool = body.boolean("update") == true
        var writes: [RecordWrite] = []
        var partial: [(index: Int, row: PartialRow)] = []
        for (index, record) in body.objects("records").enumerated() {
            if let exported = ExportedRecord(line: record, of: rules.declaration.name) {
                writes.append(rules.restored(exported, updates: updates))
                continue
            }
            guard record.object(ExportedRecord.member)["hidden"] == nil else {
                let message: String = "an edited line cannot keep hidden values; remove this member"
                throw error(
                    [RequestFault(message: message, location: "body.\(ExportedRecord.member)")], ofRecord: index)
            }
            let row: PartialRow?
            do { row = try PartialRow(record, by: rules) } catch {
                throw Self.error(error.requestFaults, ofRecord: index)
            }
            if let row { partial.append((index, row)) }
            writes.append(try rules.imported(record, partial: row, updates: updates, by: writer))
        }
        if !rules.declaration.key.isEmpty { try checkKeys(of: writes, body.objects("records")) }
        for id in body.strings("delete") { writes.append(RecordWrite(.delete, try rules.key(id))) }
        return (writes, partial)
    }

    /// Throws a 422 for two different records with one key.
    private static func checkKeys(of writes: [RecordWrite], _ records: [JSONObject]) throws(NodeError) {
        var places: [[FieldValue]: Int] = [:]
        for index in writes.indices {
            guard let key = writes[index].uniqueKey?.values.map({ $0.value }),
                let earlier = places.updateValue(index, forKey: key), records[earlier] != records[index]
            else { continue }
            let message: String = "expected another unique key than that of body.records[\(earlier)]"
            throw NodeError(faults: [RequestFault(message: message, location: "body.records[\(index)]")])
        }
    }
}
