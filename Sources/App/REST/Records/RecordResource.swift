internal import Foundation
internal import HTTPTypes
internal import NIOCore
internal import Operations
internal import Replication
internal import Store

/// One collection as clients see it. It turns their requests into writes, and the outcomes into answers.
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
    /// With the base path of a proxy.
    let path: String
    /// Another declaration shows other lists of the same records.
    let digest: String
    let create: Schema
    let replace: Schema
    let patch: Schema
    private let columns: [CollectionLayout.Column]
    let form: RecordForm

    init(_ declaration: CollectionDeclaration, basePath: String) {
        (self.declaration, path) = (declaration, "\(basePath)/api/\(declaration.name)")
        (columns, digest) = (declaration.layout.columns, [declaration].digest ?? "")
        form = RecordForm(columns)
        let fields = declaration.fields
        let whole = fields.map { field -> Schema.Property in
            guard field.isRequired else { return .optional(field.name, field.schema) }
            return field.defaultValue == nil ? .required(field.name, field.schema) : .notNull(field.name, field.schema)
        }
        let changes = fields.map { field -> Schema.Property in
            field.isRequired ? .notNull(field.name, field.schema) : .optional(field.name, field.schema)
        }
        let repeated: [Schema.Property] =
            [
                .optional("id", .newRecordID.readOnly), .optional("created_at", .timestamp.readOnly),
            ] + (declaration.layout.hasExpiry ? [.optional("expires_at", .timestamp.readOnly)] : [])
        create =
            .closedObject(named: "\(declaration.name).create", [.optional("id", .newRecordID)] + whole)
            .locatingMissingMembers
        replace = .closedObject(named: "\(declaration.name).replace", repeated + whole).locatingMissingMembers
        patch = .closedObject(named: "\(declaration.name).patch", repeated + changes)
    }

    func key(_ id: String) throws(Problem) -> RowKey {
        guard let key = RowKey(collection: declaration.name, id: id) else { throw .noSuchRecord }
        return key
    }

    func location(of row: EncodedRow) -> String { "\(path)/\(PercentEncoding.encode(row.key.id, keeping: "-._~"))" }

    // MARK: Writes

    /// `id`: that in the path. The body must have passed the schema of its method. `ttl`: that of the query.
    func write(
        _ method: HTTPRequest.Method, id: String?, _ body: JSONObject, if conditions: Preconditions,
        ttl: TimeToLive? = nil
    )
        throws(Problem) -> RecordWrite
    {
        guard ttl == nil || declaration.timeToLive != nil else {
            let message = "the collection declares no ttl; declare `ttl: never` to give one to single records"
            throw .invalid(RequestFaults(list: [.init(message: message, location: "query.ttl")]))
        }
        let given = body["id"]?.recordID
        if let id, let given, ByteString(id) != ByteString(given) {
            throw .invalid(
                RequestFaults(list: [
                    .init(message: "expected the id in the path", location: "body.id", value: body["id"])
                ]))
        }
        let key = try key(id ?? given ?? Self.newID())
        var write =
            switch method {
            case .post: RecordWrite(.create, key, values(in: body, isWhole: true))
            case .put: RecordWrite(.put, key, values(in: body, isWhole: true))
            case .patch: patch(key, body)
            default: RecordWrite(.delete, key)
            }
        (write.createdAtMilliseconds, write.timeToLive) = (Self.createdAt(in: body), ttl ?? declaration.timeToLive)
        if method == .put { write.valuesForRecord = keepingHidden(values(in: body, isWhole: true)) }
        if !conditions.isEmpty { write.condition = { conditions.allowWrite(over: $0.map { EntityTag($0) }) } }
        return write
    }

    /// A record that has passed `replace`. `updates`: where it exists, the fields that it names are written if they differ.
    func imported(_ record: JSONObject, updates: Bool) throws(Problem) -> RecordWrite {
        let key = try key(record["id"]?.recordID ?? Self.newID())
        // An exported record keeps its expiry. Null stands for none.
        let given = declaration.layout.hasExpiry ? record["expires_at"].flatMap(FieldType.timestamp.content) : nil
        let expiry: [RecordWrite.Value] = given.map { [(UserRecord.expiryName, FieldValue($0))] } ?? []
        var write = RecordWrite(updates ? .sync : .create, key, values(in: record, isWhole: true) + expiry)
        write.createdAtMilliseconds = Self.createdAt(in: record)
        if expiry.isEmpty { write.timeToLive = declaration.timeToLive }
        if updates { write.valuesForRecord = keepingHidden(values(in: record, isWhole: false) + expiry) }
        return write
    }

    /// A read shows a value of another type as null. That null must not clear the value when it comes back.
    private func keepingHidden(_ values: [RecordWrite.Value]) -> @Sendable (UserRecord) -> [RecordWrite.Value] {
        { [fields = declaration.layout.fields] record in
            values.filter { name, value in
                guard value == .null, record[name] != .null else { return true }
                return !fields.contains { $0.storedName == name && record[name].isHidden(as: $0.type) }
            }
        }
    }

    private static func createdAt(in body: JSONObject) -> Int64? {
        if case .timestamp(let time)? = body["created_at"].flatMap(FieldType.timestamp.content) { time } else { nil }
    }

    /// `isWhole`: a field that the body lacks gets its default, or null.
    private func values(in body: JSONObject, isWhole: Bool) -> [RecordWrite.Value] {
        var (values, place) = ([RecordWrite.Value](), 0)
        values.reserveCapacity(declaration.fields.count)
        for field in declaration.fields {
            let value = body.value(of: field.name, near: &place) ?? (isWhole ? field.defaultValue ?? .null : nil)
            if let content = value.flatMap(field.type.content) {
                values.append((field.column.storedName, FieldValue(content)))
            }
        }
        return values
    }

    /// An object in a patch changes only those members of a JSON value that it names.
    private func patch(_ key: RowKey, _ body: JSONObject) -> RecordWrite {
        var write = RecordWrite(.patch, key, values(in: body, isWhole: false))
        guard body.pairs.contains(where: { if case .object = $0.value { true } else { false } }) else { return write }
        write.valuesForRecord = { [self] record in
            let patched = declaration.fields.compactMap { field in
                body[field.name].map {
                    (field.name, record[field.column.storedName].content(as: field.type).json.patched(by: $0))
                }
            }
            return values(in: JSONObject(patched), isWhole: false)
        }
        return write
    }

    /// A UUID of version 7 (RFC 9562): it begins with the time, so new records are neighbours in the file.
    private static func newID() -> String {
        let time = UInt64(Date().timeIntervalSince1970 * 1_000) << 16 | 0x7000 | .random(in: 0..<0x1000)
        let number = UInt128(time) << 64 | UInt128(UInt64.random(in: 2 << 62..<3 << 62))
        return withUnsafeBytes(of: number.bigEndian) { UUID(uuid: $0.load(as: uuid_t.self)) }.uuidString.lowercased()
    }

    // MARK: Answers

    func answer(to outcome: RecordOutcome, for caller: Caller = Caller()) throws(Problem) -> Answer {
        let isHidden = caller.refusal(by: declaration.readers) != nil
        switch outcome {
        case .created(let row): return Answer(status: .created, row: row)
        case .updated(let row), .unchanged(let row): return Answer(status: .ok, row: row, isHidden: isHidden)
        case .deleted: return Answer(status: .noContent)
        case .missing: throw .noSuchRecord
        case .refused: throw .preconditionFailed
        case .exists(let row):
            var problem = Problem.duplicateRecord
            problem.headers[.location] = location(of: row)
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
    func json(_ row: EncodedRow) -> JSONValue {
        row.record.map { .object(JSONObject($0.members(declaration.layout))) } ?? .null
    }
}

extension EntityTag {
    /// The strong tag of a record. It is the same on every node that has this version.
    init(_ row: EncodedRow) { self.init(isWeak: false, opaque: String(row.version, radix: 16)) }
}

extension JSONValue {
    /// An integer counts as its digits.
    var recordID: String? {
        switch self {
        case .string(let text): text
        case .number(let text):
            text.utf8.allSatisfy { $0 == UInt8(ascii: "-") || $0 &- UInt8(ascii: "0") < 10 }
                ? text : Int64(jsonNumber: text).map(String.init)
        default: nil
        }
    }
}
