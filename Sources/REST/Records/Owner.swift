internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes

/// A caller that reaches only its own records. For it, those of others do not exist.
struct Owner: Sendable {
    /// Tells after the write whether it has met no record of the owner, and could create none.
    typealias Miss = AtomicFlag

    let column: CollectionLayout.Column
    /// The claim `sub` of its token.
    let subject: String

    /// `nil` if the caller has this right to all records. The caller must have passed `Caller.refusal`.
    init?(_ caller: Caller, _ declaration: CollectionDeclaration, _ right: KeyPath<CollectionDeclaration, Access>) {
        guard let column = declaration.owner, let subject = caller.owner(under: declaration[keyPath: right]) else {
            return nil
        }
        (self.column, self.subject) = (column, subject)
    }

    /// What the owner's field holds in its records.
    var value: FieldValue { FieldValue(.string(subject)) }

    func owns(_ record: UserRecord) -> Bool { record[column.storedName] == value }

    /// An id names its creator before its last colon. So two owners never create the same one, also on two nodes at once.
    func mayCreate(_ id: String) -> Bool {
        let (start, colon): (String.UTF8View, UInt8) = ((subject + ":").utf8, UInt8(ascii: ":"))
        return id.utf8.starts(with: start) && id.utf8.count > start.count
            && !id.utf8.dropFirst(start.count).contains(colon)
    }

    /// The body with the owner's field. Throws 403 if it names another owner, and 422 for an id that a create may not choose.
    func body(_ body: JSONObject, of method: HTTPRequest.Method, creates: Bool) throws(Problem) -> JSONObject {
        let given: JSONValue? = body[column.name]
        guard given == nil || given == .string(subject) || given == .null && method != .patch else { throw .otherOwner }
        if method == .post, let id = body["id"]?.recordID, !mayCreate(id) {
            let message: String = "expected \(Self.idRule), or no id"
            throw .invalid(
                RequestFaults(list: [RequestFault(message: message, location: "body.id", value: body["id"])]))
        }
        guard creates else { return body }
        return JSONObject(body.pairs.filter { $0.name != column.name } + [(column.name, .string(subject))])
    }

    /// Makes the write fail unless it meets a record of the owner, or `mayCreate` one. Call this last.
    func restrict(_ write: inout RecordWrite, mayCreate: Bool) -> Miss {
        let miss: Miss = Miss()
        write.condition = { [condition = write.condition] row in
            miss.set(!(row?.record.map(owns) ?? mayCreate))
            return !miss.isSet && condition?(row) != false
        }
        // Written again, the field would undo a concurrent change of the owner.
        write.valuesForRecord = { [all = write.valuesForRecord, given = write.changes.values] record in
            (all?(record) ?? given).filter { $0.name != column.storedName }
        }
        // So would a repeated create on a node that lacks the record. A default loses to each written value.
        write.changes.values.removeAll { $0.name == column.storedName }
        write.defaults = write.defaults.filter { $0.name != column.storedName } + [(column.storedName, value)]
        return miss
    }

    /// Whether a record is the owner's, or is known to have been so at its end. The collection keeps history.
    func ownsLastVersion(of key: RowKey, _ declaration: CollectionDeclaration, on node: Node) async throws(NodeError)
        -> Bool
    {
        if let record = try await node.row(key)?.record { return owns(record) }
        let last: [RecordVersion]
        do { last = try await node.versions(of: key, in: declaration, before: nil, limit: 2).versions } catch {
            guard error.code == .notFound else { throw error }
            return false
        }
        return last.first?.mayFollowUnseenWrites == false && last.compactMap(\.record).first.map(owns) == true
    }

    fileprivate static let idRule: String = "SUB:NAME, with the sub of the token and no colon in NAME"
}

extension Problem {
    static let otherOwner: Problem = Problem(status: .forbidden, detail: "an owner cannot give a record another owner")
    /// The same for a missing record and for that of another owner.
    static let noOwnRecord: Problem = Problem(
        status: .notFound, detail: "record not found; the id of an owner's new record is \(Owner.idRule)")
}
