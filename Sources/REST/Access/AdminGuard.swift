internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import HummingbirdCore

/// Makes admin operations obey the `access` of the collections that they reach. An admin token has every right.
struct AdminGuard: Sendable {
    /// Those with `access`.
    private let guarded: [CollectionDeclaration]
    private let names: Set<String>

    init(_ collections: [CollectionDeclaration]) {
        names = Set(collections.map(\.name))
        guarded = collections.filter { !$0.readers.followsServer || $0.fields.contains { $0.writers != nil } }
    }

    /// Any other endpoint stays as it is.
    func around(_ endpoint: Endpoint) -> Endpoint {
        var operation: Operation = endpoint.operation
        guard operation.isAdmin, !guarded.isEmpty else { return endpoint }
        operation.access = Access(followsServer: true)
        if operation.path.contains("{collection}") || operation.id == Operation.declarations.id {
            // The endpoint knows the collection, and judges the caller by it.
            operation.access = guarded.reduce(Access(followsServer: true)) {
                $0.union($1.admission(to: Rights.Verb.allCases))
            }
        }
        return endpoint.wrapped(as: operation) {
            [id = operation.id, rights = Self.rightsToAll(for: operation)] arguments, run in
            for collection in reached(by: id, arguments.body) {
                if rights.read { try arguments.caller.demand([.read], to: collection) }
                if rights.write { try arguments.caller.demand(Rights.Verb.writes, to: collection) }
            }
            return try await run(arguments)
        }
    }

    /// A choice of rescued rows reaches only their collections, if these are declared.
    private func reached(by operationID: String, _ body: JSONObject) -> [CollectionDeclaration] {
        guard [Operation.restoreRescued.id, Operation.dropRescued.id].contains(operationID), body.boolean("all") != true
        else { return guarded }
        let chosen: Set<String> = Set(
            body.strings("records").map { String(decoding: $0.utf8.prefix { $0 != UInt8(ascii: "/") }, as: UTF8.self) })
        return chosen.isSubset(of: names) ? guarded.filter { chosen.contains($0.name) } : guarded
    }

    /// The rights that an operation needs to each collection that it reaches.
    private static func rightsToAll(for operation: Operation) -> (read: Bool, write: Bool) {
        switch operation.id {
        case Operation.backup.id, Operation.listRescued.id, Operation.showDeclarations.id: (true, false)
        case Operation.restoreRescued.id, Operation.dropRescued.id: (false, true)
        // A key lets its owner join the cluster, and declarations give any right.
        case Operation.addKey.id, Operation.applyDeclarations.id: (true, true)
        default: (false, false)
        }
    }
}

extension Caller {
    /// Throws the 401 or 403 of an admin operation that lacks a right to this collection.
    func demand(_ verbs: [Rights.Verb], to collection: CollectionDeclaration) throws(Problem) {
        let rights: Rights = .init(self, collection)
        // Such an operation writes any field of any id, and counts nothing. Its create may merge into a record that the
        // caller may not read, and bring that into reach.
        let isFree: Bool =
            rights.protectedFields.isEmpty && rights.update == .all
            && !(rights.read.isConfined && verbs.contains(.create))
            && !verbs.contains(where: rights.limitedVerbs.contains)
        guard !verbs.allSatisfy({ rights[$0] == .all && ($0 == .read || isFree) }) else { return }
        var problem: Problem = refusal
        problem.detail +=
            "; without node.http.admin_token, this operation needs unrestricted rights to the collection \(collection.name)"
        throw problem
    }
}
