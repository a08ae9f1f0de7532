internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSStore
internal import AutoClusterSyncNode

/// What one request of an import would do to the stored records.
struct ImportForecast {
    /// An answer names so many ids for each kind of change, and so many faults.
    static let exampleCount: Int = 10

    private(set) var created: [String] = []
    private(set) var updated: [String] = []
    private(set) var deleted: [String] = []
    private(set) var replacedBytes: Int64 = 0

    /// Throws the problem of the first write that would fail, with a list of all such writes. `partial` has the partial rows
    /// by the index of their writes.
    init(of writes: [RecordWrite], partial: [Int: PartialRow], by rules: RecordRules, on node: Node) async throws {
        var first: Problem?
        var listed: [JSONValue] = []
        var rest: ArraySlice<RecordWrite> = writes[...]
        while !rest.isEmpty {
            let forecast: WriteForecast = try await node.forecast(rest)
            replacedBytes += Int64(forecast.replacedBytes)
            for (index, outcome) in zip(rest.indices, forecast.outcomes) {
                guard var problem = add(outcome, of: writes[index], by: rules) else { continue }
                var entry = JSONObject([("index", JSONValue.integer(index))])
                if listed.count < Self.exampleCount {
                    if let row = partial[index] {
                        problem = try await Self.problem(of: row, writes[index], at: index, rules, node) ?? problem
                    }
                    let fault: RequestFault? = problem.faults.first
                    entry.append("message", .string(fault?.message ?? problem.detail))
                    entry.append("location", .string("body" + (fault?.location.drop { $0 != "]" }.dropFirst() ?? "")))
                    if fault?.value == JSONValue.null { entry.append("value", .null) }
                }
                first = first ?? problem
                listed.append(.object(entry))
            }
            rest = rest.dropFirst(forecast.outcomes.count)
        }
        first?.members.append(Operation.faultyRecordsMember, .array(listed))
        if let first { throw first }
    }

    /// The value of `created_ids` and the like.
    static func examples(_ ids: [String]) -> JSONValue { .array(ids.prefix(exampleCount).map(JSONValue.string)) }

    /// Names the field that keeps a partial row out, or the record that has its key.
    private static func problem(
        of row: PartialRow, _ write: RecordWrite, at index: Int, _ rules: RecordRules, _ node: Node
    )
        async throws -> Problem?
    {
        do {
            let met: EncodedRow? = try await write.livingRow(in: rules.declaration.layout, on: node)
            let faults: [RequestFault] = row.faults(over: met?.record)
            return faults.isEmpty ? nil : Problem(NodeError(faults, ofRecord: index))
        } catch let takenKey as Problem {
            return takenKey
        }
    }

    /// Counts a write, or returns why it would fail.
    private mutating func add(_ outcome: RecordOutcome, of write: RecordWrite, by rules: RecordRules) -> Problem? {
        let subject: () -> String = { "the record \(write.key.id.debugDescription)" }
        switch outcome {
        case .created: created.append(write.key.id)
        case .updated(let row): updated.append(row.key.id)
        case .deleted: deleted.append(write.key.id)
        case .exists(let holder): return write.action == .sync ? write.takenKey(by: holder.key) : nil
        // The node makes room in such a record, and repeats the write.
        case .rejected where outcome.compactable != nil: updated.append(write.key.id)
        case .rejected(let rejection):
            let error: NodeError = rules.error(for: rejection)
            return Problem(NodeError(error.code, "\(subject()): \(error)"))
        case .refused: return Problem(NodeError(.invalid, "\(subject()) breaks a rule of its collection"))
        case .unchanged, .missing, .replayed: break
        }
        return nil
    }
}

extension NodeError {
    /// `faults` have the locations that they would have in a body of their own.
    init(_ faults: [RequestFault], ofRecord index: Int) {
        self.init(
            faults: faults.map {
                let location: String = "body.records[\(index)]" + $0.location.dropFirst("body".count)
                return RequestFault(message: $0.message, location: location, value: $0.value)
            })
    }
}
