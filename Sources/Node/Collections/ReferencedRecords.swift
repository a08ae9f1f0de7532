internal import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSReplicatedData
package import ACSStore
internal import NIOCore

/// Finds the records that the values of one reference name, and makes the queries for them. A value without I/O.
///
/// A value names the record with that id. Where the collection's `key` has one field, it otherwise names the record with
/// that key. Older records and those written by SQL may share a key. Then the least id that the caller may read wins.
package struct ReferencedRecords {
    /// A row in `pages`.
    package typealias Place = (page: Int, row: Int)
    /// The two spellings of a record.
    typealias Names = (id: ByteString, key: ByteString?)

    /// Those that `add` has taken.
    package private(set) var pages: [RecordQuery.Page] = []
    private let reference: Reference
    /// The value in each referring row, and the different ones that are not null.
    private let values: [ByteString?]
    private let wanted: [String]
    private var placesByID: [ByteString: Place] = [:]
    private var placesByKey: [FieldValue: Place] = [:]

    /// Takes up to `RecordSelection.maximumLimit` values.
    package init(_ contents: [FieldValue.Content], of reference: Reference) {
        let values: [ByteString?] = contents.map(Self.text)
        self.reference = reference
        self.values = values
        wanted = Set(values.compactMap(\.self)).map(\.string)
    }

    /// Gives the least id of each wanted key, so that no duplicate is read. `nil`: no key can match.
    package var queryOfKeys: RecordQuery? {
        guard let key = reference.target.soleKey, var query = reference.readable?.query else { return nil }
        let keys: [FieldValue.Content] = wanted.compactMap { reference.target.keyValue(of: $0) }
        guard !keys.isEmpty else { return nil }
        query.conditions.append((key, .oneOf(Self.padded(keys))))
        query.totals = Totals(groups: [Totals.Term(group: key, by: nil)], aggregates: [Totals.Term(.min, of: .id)])
        query.columns.removeFirst()
        return query
    }

    /// Gives the records, by id. `keys` is the result of `queryOfKeys`. `nil`: there is nothing to read.
    package func query(with keys: RecordQuery.Page?) -> RecordQuery? {
        guard !wanted.isEmpty, var selection = reference.readable else { return nil }
        let found: [String] = keys?.column(0).compactMap { Self.text($0)?.string } ?? []
        selection.keep(ids: Self.padded(wanted + found))
        var query: RecordQuery = selection.query
        query.limit += found.count
        return query
    }

    /// Takes the next page of `query`.
    package mutating func add(_ page: RecordQuery.Page) {
        let keys: [FieldValue.Content]? = reference.target.soleKey.map { page.column(index(of: $0)) }
        placesByID.reserveCapacity(page.rowCount)
        for (row, value) in page.column(index(of: reference.target.layout.key)).enumerated() {
            let place: Place = (pages.count, row)
            if let own = keys?[row], own != .null {
                if placesByKey[FieldValue(own)] == nil { placesByKey[FieldValue(own)] = place }
                // One user's name may equal the id of another user's profile.
                if reference.joinsOwners { continue }
            }
            if let id = Self.text(value), placesByID[id] == nil { placesByID[id] = place }
        }
        pages.append(page)
    }

    /// The record of each referring row.
    package var places: [Place?] {
        values.map { value -> Place? in
            guard let value else { return nil }
            if let place = placesByID[value] { return place }
            return reference.target.keyValue(of: value.string).flatMap { placesByKey[FieldValue($0)] }
        }
    }

    /// The id and the key of each record in `places`.
    var names: [Names?] {
        let idIndex: Int = index(of: reference.target.layout.key)
        let keyIndex: Int? = reference.target.soleKey.map { index(of: $0) }
        return places.map { place -> Names? in
            guard let place else { return nil }
            let row: [FieldValue.Content] = pages[place.page].row(place.row)
            guard let id = Self.text(row[idIndex]) else { return nil }
            return (id, keyIndex.flatMap { Self.keyText(of: row[$0]) })
        }
    }

    private func index(of column: CollectionLayout.Column) -> Int {
        reference.readable?.query.columns.firstIndex(of: column) ?? 0
    }

    /// A key of any type, as a URL has it.
    private static func keyText(of value: FieldValue.Content) -> ByteString? {
        switch value {
        case .null: return nil
        case .json(let text): return ByteString(text)
        default:
            if case .string(let text) = value.json { return ByteString(text) }
            return ByteString(String(buffer: value.json.text))
        }
    }

    /// A reference and the id of a view may be integers.
    static func text(_ value: FieldValue.Content) -> ByteString? {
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
