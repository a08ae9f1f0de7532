internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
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

    let declaration: CollectionDeclaration
    /// Set once a reload has changed or removed the declaration.
    let isReplaced: AtomicFlag = AtomicFlag()
    let rules: RecordRules
    /// The declared ones, with the defaults for `public` if that may write.
    let limits: UserLimits?
    let rates: LockedBox<RateLimiter?>
    /// With the base path of a proxy.
    let path: String
    private let pathBeforeID: String
    /// Another declaration shows other lists of the same records.
    let digest: String
    let columns: [CollectionLayout.Column]
    let form: RecordForm
    /// A record in an answer. All operations share it.
    let shown: Schema

    init(_ declaration: CollectionDeclaration, basePath: String, clock: HeldClock) {
        (self.declaration, path) = (declaration, "\(basePath)/api/\(declaration.name)")
        pathBeforeID = path + "/"
        (columns, digest) = (declaration.layout.columns, [declaration].digest ?? "")
        (form, rules) = (RecordForm(columns.map(\.name)), RecordRules(declaration, clock: clock))
        limits = declaration.publicLimits ?? declaration.limits
        rates = LockedBox(limits?.writes.map(RateLimiter.init))
        var fields: [Schema.Property] = declaration.layout.fields.map { .optional($0.name, $0.schema) }
        if !declaration.layout.references.isEmpty {
            fields.append(
                .optional("_expand", .any.noted("With `expand`: the referenced record of each field, or null.")))
        }
        let common: [Schema.Property] = [.required("id", .string()), .optional("created_at", .createdAt)]
        shown = .object(named: "\(declaration.name).record", declaration.layout.view == nil ? common + fields : fields)
    }

    func location(of key: RowKey) -> String { pathBeforeID + PercentEncoding.encode(key.id, keeping: "-._~") }

    /// The strong tag of a record. It is the same on every node that has this version, and declares the same fields.
    func tag(of row: EncodedRow) -> EntityTag { EntityTag(version: rules.versionNumber(of: row)) }

    func answer(to outcome: RecordOutcome, of plan: Plan) throws(Problem) -> Answer {
        func isHidden(_ row: EncodedRow) -> Bool { !plan.rights.readsUpdates || !plan.rights.mayRead(row) }
        switch outcome {
        case .created(let row): return Answer(status: .created, row: row)
        case .updated(let row), .unchanged(let row): return Answer(status: .ok, row: row, isHidden: isHidden(row))
        case .deleted: return Answer(status: .noContent)
        case .replayed(let replay): return answer(to: replay, plan.rights)
        case .missing: throw withKeyAdvice(.noSuchRecord, for: plan.write.key.id)
        case .refused(let refusal):
            let problem: Problem? = refusal.error as? Problem ?? (refusal.error as? NodeError).map { Problem($0) }
            throw withKeyAdvice(problem ?? .unexpected, for: plan.write.key.id)
        case .rejected(let rejection):
            var problem: Problem = .init(rules.error(for: rejection))
            if case .overQuota = rejection.cause { problem.status = .forbidden }
            throw problem
        case .exists(let row):
            var problem = Problem.duplicateRecord
            if row.key != plan.write.key { problem.detail = "a record with this unique key already exists" }
            if row.key == plan.write.key || !isHidden(row) { problem.headers[.location] = location(of: row.key) }
            if !isHidden(row) { problem.members = JSONObject([("record", json(row))]) }
            throw problem
        }
    }

    /// What `form` takes.
    func values(of record: UserRecord) -> [FieldValue.Content] { columns.map { record.content(of: $0) } }

    func body(of answer: Answer) -> ByteBuffer {
        if let row = answer.row, !answer.isHidden { return text(row) }
        var text: ByteBuffer = .init()
        text.writeJSON(answer.row.map { ["id": .string($0.key.id)] } ?? .null)
        return text
    }

    /// The text of `json`.
    func text(_ row: EncodedRow) -> ByteBuffer {
        guard let record = row.record else { return ByteBuffer() }
        var text: ByteBuffer = ByteBufferAllocator().buffer(capacity: row.bytes.count + 32 * columns.count)
        form.write(record, columns, to: &text)
        return text
    }

    /// The id, `created_at` and every declared field.
    func json(_ record: UserRecord) -> JSONValue { .object(JSONObject(record.members(declaration.layout))) }

    func json(_ row: EncodedRow) -> JSONValue { row.record.map(json) ?? .null }
}
