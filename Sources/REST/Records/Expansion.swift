internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplication
internal import ACSStore
internal import AutoClusterSyncNode
internal import NIOCore

/// The references that a caller wants to see as records. Each costs one query for a whole page, with the caller's rights.
struct Expansion: Sendable {
    /// A reference, and what the caller may read of its collection.
    struct Target {
        let column: CollectionLayout.Column
        let resource: RecordResource
        let rights: Rights
    }

    /// The records that some rows refer to.
    struct Records {
        /// For each target: the start of its member, its records, and the place of each row's record among them.
        fileprivate var members: [(start: String, form: RecordForm, page: RecordQuery.Page?, places: [Int?])] = []
        /// Their approximate memory.
        fileprivate(set) var bytes: Int = 0

        /// Adds `_expand` to the object of this row, with which `text` ends.
        func write(row: Int, to text: inout ByteBuffer) {
            guard !members.isEmpty else { return }
            text.moveWriterIndex(to: text.writerIndex - 1)
            for member in members {
                text.writeString(member.start)
                if let place = member.places[row], let page = member.page {
                    member.form.write(row: place, of: page, to: &text)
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
                let target = field.references.flatMap({ all[$0] })
            else { throw Self.invalid("expected a field that is declared with references", .string(String(name))) }
            guard targets.count < Self.maximumFieldCount else {
                throw Self.invalid("expected at most \(Self.maximumFieldCount) fields")
            }
            targets.append(Target(column: field.column, resource: target, rights: Rights(caller, target.declaration)))
        }
    }

    /// Reads the records. `references` gives a column's value in each of up to 1,000 rows.
    func records(from node: Node, _ references: (CollectionLayout.Column) -> [FieldValue.Content]) async throws
        -> Records
    {
        var records: Records = .init()
        for target in targets {
            let ids: [ByteString?] = references(target.column).map(Self.id)
            let page: RecordQuery.Page? = try await page(
                of: Set(ids.compactMap(\.self)), in: target, upTo: Self.maximumBytes - records.bytes, node)
            let layout: CollectionLayout = target.resource.declaration.layout
            let found: [ByteString?] = page?.column(layout.columns.firstIndex(of: layout.key) ?? 0).map(Self.id) ?? []
            let places: [ByteString?: Int] = Dictionary(zip(found, 0...)) { first, _ in first }
            let start: String = (records.members.isEmpty ? ",\"_expand\":{" : ",") + "\"\(target.column.name)\":"
            records.members.append((start, target.resource.form, page, ids.map { $0 == nil ? nil : places[$0] }))
            records.bytes += page?.memoryBytes ?? 0
        }
        return records
    }

    private func page(of ids: Set<ByteString>, in target: Target, upTo maxBytes: Int, _ node: Node) async throws
        -> RecordQuery.Page?
    {
        guard let first = ids.first, target.rights.read != .nothing else { return nil }
        var selection: RecordSelection = .init(target.resource.declaration, target.rights)
        // Each length of the list is another statement to prepare.
        selection.keep(ids: ids.map(\.string) + repeatElement(first.string, count: -ids.count & 15))
        var query: RecordQuery = selection.query
        query.maxBytes = maxBytes
        let page: RecordQuery.Page = try await node.page(query)
        guard page.next == nil else {
            throw Self.invalid("the referenced records have over \(Self.maximumBytes >> 20) MiB; ask for smaller pages")
        }
        return page
    }

    /// The id of a view may be an integer.
    private static func id(_ value: FieldValue.Content) -> ByteString? {
        switch value {
        case .string(let text): ByteString(text)
        case .integer(let number): ByteString(String(number))
        default: nil
        }
    }

    private static func invalid(_ message: String, _ value: JSONValue? = nil) -> Problem {
        .invalid(RequestFaults(list: [RequestFault(message: message, location: "query.expand", value: value)]))
    }
}
