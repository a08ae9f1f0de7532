internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplication
internal import ACSStore
internal import AutoClusterSyncNode

/// Finds the records that the values of one reference name, and makes the queries for them. A value without I/O.
///
/// A value names the record with that id. Where the collection's `key` has one field, it otherwise names the record with
/// that key. Older records and those written by SQL may share a key. Then the least id that the caller may read wins.
struct ReferencedRecords {
    /// A row in `pages`.
    typealias Place = (page: Int, row: Int)

    private(set) var pages: [RecordQuery.Page] = []
    private let target: Expansion.Target
    private let key: CollectionLayout.Column?
    /// The value in each referring row, and the different ones that are not null.
    private let values: [ByteString?]
    private let wanted: [String]
    private var placesByID: [ByteString: Place] = [:]
    private var placesByKey: [FieldValue: Place] = [:]

    init(_ references: [FieldValue.Content], in target: Expansion.Target) {
        let values: [ByteString?] = references.map(Self.text)
        self.target = target
        self.values = values
        key = target.resource.declaration.key.count == 1 ? target.resource.declaration.key.first : nil
        wanted = target.rights.read == .nothing ? [] : Set(values.compactMap(\.self)).map(\.string)
    }

    /// Gives the least id of each wanted key, so that no duplicate is read. `nil`: no key can match.
    var queryOfKeys: RecordQuery? {
        guard let key else { return nil }
        let keys: [FieldValue.Content] = wanted.compactMap { keyValue(of: $0) }
        guard !keys.isEmpty else { return nil }
        var query: RecordQuery = RecordSelection(target.resource.declaration, target.rights).query
        query.conditions.append((key, .oneOf(Self.padded(keys))))
        query.totals = Totals(groups: [Totals.Term(group: key, by: nil)], aggregates: [Totals.Term(.min, of: .id)])
        query.columns.removeFirst()
        return query
    }

    /// Gives the records, by id. `keys` is the result of `queryOfKeys`. `nil`: there is nothing to read.
    func query(with keys: RecordQuery.Page?) -> RecordQuery? {
        guard !wanted.isEmpty else { return nil }
        let found: [String] = keys?.column(0).compactMap { Self.text($0)?.string } ?? []
        var selection = RecordSelection(target.resource.declaration, target.rights)
        selection.keep(ids: Self.padded(wanted + found))
        var query: RecordQuery = selection.query
        query.limit += found.count
        return query
    }

    /// Takes the next page of `query`.
    mutating func add(_ page: RecordQuery.Page) {
        let layout: CollectionLayout = target.resource.declaration.layout
        let keys: [FieldValue.Content]? = key.map { page.column(layout.columns.firstIndex(of: $0) ?? 0) }
        placesByID.reserveCapacity(page.rowCount)
        for (row, value) in page.column(layout.columns.firstIndex(of: layout.key) ?? 0).enumerated() {
            let place: Place = (pages.count, row)
            if let own = keys?[row], own != .null {
                if placesByKey[FieldValue(own)] == nil { placesByKey[FieldValue(own)] = place }
                // One user's name may equal the id of another user's profile.
                if target.joinsOwners { continue }
            }
            if let id = Self.text(value), placesByID[id] == nil { placesByID[id] = place }
        }
        pages.append(page)
    }

    /// The record of each referring row.
    var places: [Place?] {
        values.map { value -> Place? in
            guard let value else { return nil }
            if let place = placesByID[value] { return place }
            return keyValue(of: value.string).flatMap { placesByKey[FieldValue($0)] }
        }
    }

    private func keyValue(of text: String) -> FieldValue.Content? {
        guard let type = key?.type else { return nil }
        return type.content(of: type.json(ofText: text))
    }

    /// A reference and the id of a view may be integers.
    private static func text(_ value: FieldValue.Content) -> ByteString? {
        switch value {
        case .string(let text): ByteString(text)
        case .integer(let number): ByteString(String(number))
        default: nil
        }
    }

    /// Each length of a list is another statement to prepare. `values` is not empty.
    private static func padded<Value>(_ values: [Value]) -> [Value] {
        values + repeatElement(values[0], count: -values.count & 15)
    }
}
