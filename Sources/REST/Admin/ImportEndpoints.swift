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
    private let node: Node
    private let feed: EventFeed
    private let log: ImportLog
    /// The import that has caught up last, the time of its latest request, and the result.
    private let caughtUp: LockedBox<(run: String, at: ContinuousClock.Instant, notAsked: [String])?> = LockedBox(nil)
    /// One request writes while the next one is read. Two at once would keep each other's parts short.
    private let turns: AsyncSemaphore = AsyncSemaphore(1, maximumWaiting: 1_024)

    init(_ node: Node, feed: EventFeed) { (self.node, self.feed, log) = (node, feed, ImportLog(node.logger)) }

    var ofTodos: Endpoint {
        Endpoint(.importTodos) { [self] arguments in
            let consent = Consent(arguments.body)
            let losses: [Loss] = Self.givenLosses(in: arguments.body)
            try consent.check(losses)
            if consent.isDryRun { return try await foresee(arguments.body.objects("todos"), losses: losses) }
            let todos: [TodoWrite] = arguments.body.objects("todos").map(Self.todo)
            let (counts, size) = try await write {
                let created: Int = try await node.writeLocally(todos)
                return ImportCounts(created: created, skipped: todos.count - created)
            }
            log.add(counts, to: "todos", by: arguments)
            return .json(
                .ok,
                .object(ifAny: [
                    "created": .integer(counts.created), "skipped": .integer(counts.skipped),
                    "max_bytes": size, "losses": JSONValue.losses(losses),
                ]))
        }
    }

    func ofRecords(_ resources: [String: RecordResource]) -> Endpoint {
        Endpoint(.importRecords()) { [self] arguments in
            guard let rules = resources[arguments.text("collection") ?? ""]?.rules else {
                throw Problem.noSuchCollection
            }
            // The other connections of this event loop must not wait for so many checks.
            var (writes, partial): ([RecordWrite], [Int: PartialRow]) = try await Task.detached {
                [body = arguments.body, writer = arguments.caller.name(in: rules.declaration)] in
                try Self.writes(body, rules, by: writer)
            }.value
            if arguments.text(Operation.Parameter.importMode.name) != nil {
                for index in writes.indices { writes[index].uniqueKey = nil }
            }
            return try await answer(arguments, writes, partial, rules)
        }
    }

    /// The requests of a run are judged together, by the one with `totals`. So its dry runs and its forced requests are not
    /// judged as imports of their own.
    private func answer(
        _ arguments: Arguments, _ writes: [RecordWrite], _ partial: [Int: PartialRow], _ rules: RecordRules
    )
        async throws -> Response
    {
        let body: JSONObject = arguments.body
        let declaration: CollectionDeclaration = rules.declaration
        let consent = Consent(body)
        let isPart: Bool =
            arguments.text(Operation.Parameter.importRun.name) != nil && body["totals"] == nil
            && (consent.isDryRun || consent.isForced)
        let isChecked: Bool = isPart && !consent.isDryRun
        var totals: ImportTotals = Self.givenTotals(in: body)
        let deletes: Bool = totals.deletedCount > 0 || !body.strings("delete").isEmpty
        let asksWhoIsAway: Bool = consent.isDryRun && writes.isEmpty && body["totals"] == nil
        let setsCounters: Bool = !writes.isEmpty && !declaration.layout.counters.isEmpty
        var notAsked: [String] = []
        if setsCounters || asksWhoIsAway || deletes && !isPart {
            notAsked = try await catchUp(on: declaration, for: arguments)
        }

        // A refusal comes before the first write, so that the caller's counts stay right.
        let mayFailOrReplace: Bool = deletes || body.boolean("update") == true || !declaration.layout.sets.isEmpty
        let needsForecast: Bool = consent.isDryRun || !partial.isEmpty || mayFailOrReplace && !isChecked
        let forecast = try await ImportForecast(of: needsForecast ? writes : [], partial: partial, by: rules, on: node)
        var losses: [Loss] = Self.givenLosses(in: body)
        if setsCounters, !isChecked {
            losses += try await lossOfCounters(in: writes, of: body, rules, notAsked: notAsked)
        }
        if !isPart {
            totals.updatedCount += forecast.updated.count
            totals.deletedCount += forecast.deleted.count
            totals.replacedBytes += forecast.replacedBytes
            totals.idlessCount += writes.count(where: \.hasGeneratedID)
            losses += try await node.losses(ofImport: totals, into: declaration, notAsked: notAsked)
        }
        do { try consent.check(losses) } catch {
            caughtUp.update { $0 = nil }
            throw error
        }

        var counts = ImportCounts(
            created: forecast.created.count, updated: forecast.updated.count, deleted: forecast.deleted.count)
        var size: JSONValue = .integer(Operation.sharedImportBytes)
        if !consent.isDryRun, !writes.isEmpty || body["totals"] == nil {
            (counts, size) = try await write {
                if let run = arguments.text(Operation.Parameter.importRun.name) {
                    await node.prepareImport(
                        ofCount: writes.count, into: declaration.name, isLast: run.hasSuffix(" last"))
                }
                return try await carryOut(writes, rules)
            }
            log.add(counts, to: declaration.name, by: arguments)
        }
        func examples(_ ids: [String]) -> JSONValue? { consent.isDryRun ? ImportForecast.examples(ids) : nil }
        return .json(
            .ok,
            .object(ifAny: [
                "created": .integer(counts.created), "updated": .integer(counts.updated),
                "deleted": .integer(counts.deleted), "max_bytes": size, "created_ids": examples(forecast.created),
                "updated_ids": examples(forecast.updated), "deleted_ids": examples(forecast.deleted),
                "replaced_bytes": consent.isDryRun ? .integer(forecast.replacedBytes) : nil,
                "not_asked": JSONValue.notAsked(notAsked), "losses": JSONValue.losses(losses),
            ]))
    }

    private func lossOfCounters(in asked: [RecordWrite], of body: JSONObject, _ rules: RecordRules, notAsked: [String])
        async throws -> [Loss]
    {
        guard try node.mayLackIncrements(notAsked: notAsked) else { return [] }
        var writes: [RecordWrite] = asked
        // The totals are compared with those of the record that has the key.
        for index in writes.indices where writes[index].uniqueKey?.selectsRecord == true {
            if let holder = try await writes[index].livingRow(in: rules.declaration.layout, on: node) {
                writes[index].key = holder.key
            }
        }
        let increments: [LastIncrements] = body.objects("records").map(LastIncrements.init(line:))
        return try await node.lossOfTotals(in: Array(zip(writes, increments)), by: rules, notAsked: notAsked)
    }

    /// What the other requests of the import would do.
    private static func givenTotals(in body: JSONObject) -> ImportTotals {
        let given: JSONObject = body.object("totals")
        var totals = ImportTotals()
        totals.updatedCount = Int(given.integer("updated") ?? 0)
        totals.deletedCount = Int(given.integer("deleted") ?? 0)
        totals.replacedBytes = given.integer("replaced_bytes") ?? 0
        totals.idlessCount = Int(given.integer("without_id") ?? 0)
        return totals
    }

    /// Those that the caller has found in its file, or in the answers to its dry runs.
    private static func givenLosses(in body: JSONObject) -> [Loss] {
        body.object("totals").objects("losses").map {
            Loss($0.string("cause").flatMap(Loss.Cause.init) ?? .omittedValues, $0.string("message") ?? "")
        }
    }

    /// Catches up once for the requests of one import. Later comparisons would wait for its own rows to spread.
    private func catchUp(on declaration: CollectionDeclaration, for arguments: Arguments) async throws -> [String] {
        // Only a counter depends on the writes by SQL to other records than those of the request.
        let edited: String? = declaration.layout.counters.isEmpty ? nil : declaration.name
        guard let run = arguments.text(Operation.Parameter.importRun.name).map({ "\(declaration.name)/\($0)" }) else {
            return try await node.catchUp(on: edited)
        }
        let notAsked: [String]
        if let last = caughtUp.value, last.run == run, last.at.duration(to: .now) < .seconds(10) {
            notAsked = last.notAsked
        } else {
            notAsked = try await node.catchUp(on: edited)
        }
        caughtUp.update { $0 = (run, .now, notAsked) }
        return notAsked
    }

    /// Returns the counts, and the size of the next request. Large commits write far fewer pages, but they overrun peers and
    /// readers of events.
    private func write(_ body: () async throws -> ImportCounts) async throws -> (ImportCounts, JSONValue) {
        let counts: ImportCounts = try await turns.run(body)
        guard await feed.figures.readers == 0, await node.look({ core, _ in core.replication.peers.isEmpty }) != false
        else { return (counts, .integer(Operation.sharedImportBytes)) }
        return (counts, .integer(Operation.maximumImportBytes))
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

    private func foresee(_ todos: [JSONObject], losses: [Loss]) async throws -> Response {
        var (created, seen): ([String], Set<ByteString>) = ([], [])
        for id in todos.compactMap({ $0.string("extern_id") }) where seen.insert(ByteString(id)).inserted {
            if try await node.todo(.externID(id)) == nil { created.append(id) }
        }
        return .json(
            .ok,
            .object(ifAny: [
                "created": .integer(created.count), "skipped": .integer(todos.count - created.count),
                "max_bytes": .integer(Operation.sharedImportBytes), "created_ids": ImportForecast.examples(created),
                "losses": JSONValue.losses(losses),
            ]))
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
        [RecordWrite], [Int: PartialRow]
    ) {
        let updates: Bool = body.boolean("update") == true
        var writes: [RecordWrite] = []
        var partial: [Int: PartialRow] = [:]
        for (index, record) in body.objects("records").enumerated() {
            if let exported = ExportedRecord(line: record, of: rules.declaration.name) {
                writes.append(rules.restored(exported, updates: updates))
                continue
            }
            guard record.object(ExportedRecord.member)["hidden"] == nil else {
                let message: String = "an edited line cannot keep hidden values; remove this member"
                throw NodeError(
                    [RequestFault(message: message, location: "body.\(ExportedRecord.member)")], ofRecord: index)
            }
            let row: PartialRow?
            do { row = try PartialRow(record, by: rules) } catch {
                throw NodeError(error.requestFaults, ofRecord: index)
            }
            if let row { partial[index] = row }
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
