internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import NIOCore

/// One collection or view as clients see it. It turns their requests into writes, and the outcomes into answers.
final class RecordResource: Sendable {
    /// What a write answers, alone or in a batch.
    struct Answer {
        let status: HTTPResponse.Status
        /// `nil` after a delete.
        var row: EncodedRow?
        /// The caller may not read, and gets only the id of a record that others may have written.
        var isHidden = false
    }

    /// A write, and what is needed to explain its failure.
    struct Plan {
        let write: RecordWrite
        let broken: BrokenRules?
        let miss: Owner.Miss?
    }

    let declaration: CollectionDeclaration
    /// Set once a reload has changed or removed the declaration.
    let isReplaced: AtomicFlag = AtomicFlag()
    let rules: RecordRules
    /// With the base path of a proxy.
    let path: String
    /// Another declaration shows other lists of the same records.
    let digest: String
    private let columns: [CollectionLayout.Column]
    let form: RecordForm
    /// A record in an answer. All operations share it.
    let shown: Schema

    init(_ declaration: CollectionDeclaration, basePath: String) {
        (self.declaration, path) = (declaration, "\(basePath)/api/\(declaration.name)")
        (columns, digest) = (declaration.layout.columns, [declaration].digest ?? "")
        (form, rules) = (RecordForm(columns.map(\.name)), RecordRules(declaration))
        let fields: [Schema.Property] = declaration.layout.fields.map { .optional($0.name, $0.schema) }
        let common: [Schema.Property] = [.required("id", .string()), .optional("created_at", .createdAt)]
        shown = .object(named: "\(declaration.name).record", declaration.layout.view == nil ? common + fields : fields)
    }

    func location(of key: RowKey) -> String { "\(path)/\(PercentEncoding.encode(key.id, keeping: "-._~"))" }

    /// `id`: that in the path. The body must have passed the schema of its method. `ttl`: the valid one of the query.
    /// `creates`: a patch makes the record if there is none.
    func plan(
        _ method: HTTPRequest.Method, id: String?, _ given: JSONObject, despite broken: BrokenRules?,
        if conditions: Preconditions,
        ttl: String?, creates: Bool, for caller: Caller
    ) throws(Problem) -> Plan {
        let owner: Owner? = Owner(caller, declaration, \.writers)
        let canCreate: Bool = creates || method == .post || method == .put
        let body: JSONObject = try owner?.body(given, of: method, creates: canCreate) ?? given
        if let cause = causeToRead(method, body, conditions), var refusal = refusal(toReadWritesOf: caller) {
            refusal.detail = "\(cause) needs the right to read: \(refusal.detail)"
            throw refusal
        }
        let keepsExpiry: Bool = ttl == TimeToLive.unchangedText
        // `rules` refuses any time to live for a collection that declares none.
        let timeToLive: TimeToLive? = keepsExpiry ? declaration.timeToLive ?? .never : ttl.flatMap(TimeToLive.init)
        do throws(NodeError) {
            var write = try rules.write(
                creates ? .upsert : Self.action(of: method), id: id, body, timeToLive: timeToLive)
            write.keepsExpiry = keepsExpiry
            if !conditions.isEmpty { write.condition = { [self] in conditions.allowWrite(over: $0.map(tag)) } }
            broken?.restrict(&write)
            let mayCreate: Bool = canCreate && id.map { owner?.mayCreate($0) == true } != false
            let miss: Owner.Miss? = owner?.restrict(&write, mayCreate: mayCreate)
            return Plan(write: write, broken: broken, miss: miss)
        } catch { throw Problem(error) }
    }

    /// `nil` if the caller may read each record that it may write.
    private func refusal(toReadWritesOf caller: Caller) -> Problem? {
        guard Owner(caller, declaration, \.readers) != nil, Owner(caller, declaration, \.writers) == nil else {
            return caller.refusal(by: declaration.readers)
        }
        return caller.refusal(by: Access())
    }

    /// The part of a write whose outcome depends on stored values, and so would reveal them.
    private func causeToRead(_ method: HTTPRequest.Method, _ body: JSONObject, _ conditions: Preconditions)
        -> String?
    {
        if conditions.namesTags { return "a condition with a tag" }
        guard method == .patch else { return nil }
        if rules.addsWithinBounds(body) { return "adding to a counter with a minimum or a maximum" }
        return rules.mergesObjects(body) ? "merging an object into a field" : nil
    }

    /// Throws `faults`, unless the record may have the faulty values already. Only a reader may learn whether it has.
    func brokenRules(_ faults: [RequestFault], _ method: HTTPRequest.Method, _ body: JSONObject, for caller: Caller)
        throws(Problem) -> BrokenRules?
    {
        guard !faults.isEmpty else { return nil }
        guard refusal(toReadWritesOf: caller) == nil,
            let broken = BrokenRules(faults, Self.action(of: method), body, by: rules)
        else { throw .invalid(RequestFaults(list: faults)) }
        return broken
    }

    /// The strong tag of a record. It is the same on every node that has this version, and declares the same fields.
    func tag(of row: EncodedRow) -> EntityTag { EntityTag(isWeak: false, opaque: rules.version(of: row)) }

    static func action(of method: HTTPRequest.Method) -> RecordWrite.Action {
        switch method {
        case .post: .create
        case .put: .put
        case .patch: .patch
        default: .delete
        }
    }

    func answer(to outcome: RecordOutcome, of plan: Plan, for caller: Caller) throws(Problem) -> Answer {
        if outcome.isFailure, let error = plan.broken?.error { throw Problem(error) }
        if outcome.isFailure, plan.miss?.isSet == true {
            throw [.put, .upsert].contains(plan.write.action) ? .noOwnRecord : .noSuchRecord
        }
        let isHidden = refusal(toReadWritesOf: caller) != nil
        switch outcome {
        case .created(let row): return Answer(status: .created, row: row)
        case .updated(let row), .unchanged(let row): return Answer(status: .ok, row: row, isHidden: isHidden)
        case .deleted: return Answer(status: .noContent)
        case .missing: throw .noSuchRecord
        case .refused: throw .preconditionFailed
        case .rejected(let rejection): throw Problem(rules.error(for: rejection))
        case .exists(let row):
            var problem = Problem.duplicateRecord
            problem.headers[.location] = location(of: row.key)
            if !isHidden { problem.members = JSONObject([("record", json(row))]) }
            throw problem
        }
    }

    /// What `form` takes.
    func values(of record: UserRecord) -> [FieldValue.Content] { columns.map(record.content) }

    func body(of answer: Answer) -> JSONValue {
        answer.row.map { answer.isHidden ? ["id": .string($0.key.id)] : json($0) } ?? .null
    }

    /// The text of `json`.
    func text(_ row: EncodedRow) -> ByteBuffer {
        var text = ByteBuffer()
        guard let record = row.record else { return text }
        let values = values(of: record)
        text.reserveCapacity(row.bytes.count + 32 * values.count)
        form.write(values, to: &text)
        return text
    }

    /// The id, `created_at` and every declared field.
    func json(_ record: UserRecord) -> JSONValue { .object(JSONObject(record.members(declaration.layout))) }

    func json(_ row: EncodedRow) -> JSONValue { row.record.map(json) ?? .null }
}
