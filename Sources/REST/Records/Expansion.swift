internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSStore
internal import AutoClusterSyncNode
internal import NIOCore

/// The references that a caller wants to see as records. Each is read for a whole page at once, with the caller's rights.
struct Expansion: Sendable {
    /// A reference, and what the caller may read of its collection.
    struct Target {
        let resource: RecordResource
        let rights: Rights
        let reference: Reference

        /// `nil`: the field of `source` refers to none of `all`.
        init?(
            _ field: FieldDeclaration, of source: CollectionDeclaration, among all: [String: RecordResource],
            for caller: Caller
        ) {
            guard let resource = field.references.flatMap({ all[$0] }) else { return nil }
            let rights: Rights = Rights(caller, resource.declaration)
            self.resource = resource
            self.rights = rights
            reference = Reference(
                field.column, of: source, to: resource.declaration,
                readable: rights.read == .nothing ? nil : RecordSelection(resource.declaration, rights))
        }

        var column: CollectionLayout.Column { reference.column }
    }

    /// The records that some rows refer to.
    struct Records {
        /// For each target: the start of its member, its records, and the place of each row's record among them.
        fileprivate var members:
            [(start: String, form: RecordForm, pages: [RecordQuery.Page], places: [ReferencedRecords.Place?])] = []

        /// Adds `_expand` to the object of this row, with which `text` ends.
        func write(row: Int, to text: inout ByteBuffer) {
            guard !members.isEmpty else { return }
            text.moveWriterIndex(to: text.writerIndex - 1)
            for member in members {
                text.writeString(member.start)
                if let place = member.places[row] {
                    member.form.write(row: place.row, of: member.pages[place.page], to: &text)
                } else {
                    text.writeStaticString("null")
                }
            }
            text.writeStaticString("}}")
        }
    }

    /// The rows in one part of a list without `limit`.
    static let partRowCount: Int = 128
    static let maximumFieldCount: Int = 16
    private static let maximumBytes: Int = 32 << 20

    private(set) var targets: [Target] = []

    /// `text`: names of fields with commas between them. Throws 422 unless each is a reference.
    init(_ text: String?, of resource: RecordResource, among all: [String: RecordResource], for caller: Caller)
        throws(Problem)
    {
        for name in text?.split(separator: ",") ?? [] where !targets.contains(where: { $0.column.name == name }) {
            guard let field = resource.declaration.fields.first(where: { $0.name == name }),
                let target = Target(field, of: resource.declaration, among: all, for: caller)
            else { throw Self.invalid("expected a field that is declared with references", .string(String(name))) }
            guard targets.count < Self.maximumFieldCount else {
                throw Self.invalid("expected at most \(Self.maximumFieldCount) fields")
            }
            targets.append(target)
        }
    }

    /// Reads the records, and counts each page when it arrives. `references` gives a column's value in each of up to 1,000 rows.
    func records(
        from node: Node, into memory: ListMemory, _ references: (CollectionLayout.Column) -> [FieldValue.Content]
    ) async throws
        -> Records
    {
        var records = Records()
        var bytes: Int = 0
        for target in targets {
            var found = ReferencedRecords(references(target.column), of: target.reference)
            var keys: RecordQuery.Page?
            if let query = found.queryOfKeys { keys = try await memory.read { [query] in try await node.page(query) } }
            var next: RecordQuery? = found.query(with: keys)
            while var query = next {
                query.maxBytes = min(RecordSelection.maximumPageBytes, Self.maximumBytes - bytes)
                let page: RecordQuery.Page = try await memory.read { [query] in try await node.page(query) }
                memory.bytes += page.memoryBytes
                found.add(page)
                bytes += page.memoryBytes
                guard page.next == nil || bytes < Self.maximumBytes else {
                    throw Self.invalid(
                        "the referenced records have over \(Self.maximumBytes >> 20) MiB; ask for smaller pages")
                }
                query.cursor = page.next
                next = page.next == nil ? nil : query
            }
            let start: String = (records.members.isEmpty ? ",\"_expand\":{" : ",") + "\"\(target.column.name)\":"
            records.members.append((start, target.resource.form, found.pages, found.places))
        }
        return records
    }

    private static func invalid(_ message: String, _ value: JSONValue? = nil) -> Problem {
        .invalid(RequestFaults(list: [RequestFault(message: message, location: "query.expand", value: value)]))
    }
}
