internal import Foundation
internal import HTTPTypes
internal import NIOCore
internal import Operations
internal import Replication
internal import Store
internal import Transport

/// The records that a client asks for in the query of a list.
struct RecordList: Sendable {
    private typealias Column = CollectionLayout.Column

    private static let maximumConditionCount = 100
    private static let maximumSortKeyCount = 8
    private static let maximumCursorBytes = 1_500
    private static let comparisons: [String: RecordQuery.Comparison] = [
        "eq": .equal, "ne": .notEqual, "lt": .less, "lte": .lessOrEqual, "gt": .greater, "gte": .greaterOrEqual,
    ]
    private static let operators = "eq, ne, lt, lte, gt, gte, in, contains, starts_with, null"

    static let note =
        "Each other parameter is a condition: `field=value`, or `field:op=value` with one of \(operators). Without `limit` "
        + "the answer has all records, and is sent while they are read."
    static let parameters: [Operations.Operation.Parameter] = [
        .init("sort", in: .query, .string().example("-created_at"), "Fields with commas between them; `-` descends."),
        .init("fields", in: .query, .string().example("created_at"), "The fields to show besides `id`."),
        .pageLimit(upTo: 1_000, items: "records"),
        .init("cursor", in: .query, .string(), "Take it from the `Link` header of the previous page, of any node."),
        .init("count", in: .query, .boolean, "Adds `X-Total-Count`, the number of all matching records."),
    ]

    private(set) var query: RecordQuery
    /// `false`: all records.
    private(set) var isPaged = false
    private(set) var wantsCount = false
    /// The record that a long cursor names. Call `completeCursor` then.
    private(set) var cursorRecord: (id: String, hash: String)?
    private let items: [(name: String, value: String)]
    private let columns: [Column]
    private var faults = RequestFaults()

    /// Throws a 422 with all faults. `isLive`: the query of a stream, which has only conditions and `snapshot`.
    init(_ arguments: Arguments, _ layout: CollectionLayout, isLive: Bool = false) throws(Problem) {
        (query, items, columns) = (RecordQuery(layout), arguments.query, layout.columns)
        isPaged = arguments.integer("limit") != nil
        query.limit = arguments.integer("limit").map { Int($0) } ?? query.limit
        wantsCount = arguments.boolean("count") == true
        for (name, value) in items {
            switch name {
            case "snapshot" where isLive: break
            case _ where isLive && Self.parameters.contains(where: { $0.name == name }):
                faults.add("does not apply to a live query", at: Self.location(name), nil)
            case "limit", "count", "cursor": break
            case "sort": readOrder(value)
            case "fields":
                let named = value.split(separator: ",").compactMap { column(String($0), at: name) }
                query.columns = columns.filter { $0 == .id || named.contains($0) }
            default: readCondition(name, value)
            }
        }
        if query.conditions.count > Self.maximumConditionCount {
            faults.add("expected at most \(Self.maximumConditionCount) conditions", at: "query", nil)
        }
        for case (let column, .contains) in query.conditions where isLive && column.type == .number {
            faults.add("does not apply to a number in a live query", at: "query.\(column.name):contains", nil)
        }
        if let text = arguments.text("cursor"), faults.list.isEmpty { readCursor(text) }
        guard faults.list.isEmpty else { throw .invalid(faults) }
    }

    /// The query of the page that begins behind `cursor`, percent-encoded. Long values would not fit into a header, so
    /// such a cursor has only the record's id and a hash of them.
    func queryText(behind cursor: [FieldValue.Content]) -> String {
        var text = Self.text(of: cursor)
        if text.readableBytes > Self.maximumCursorBytes, let id = cursor.last {
            let hash = Self.hash(of: cursor)
            text.clear()
            text.writeJSON(["id": id.json, "hash": .string(hash)])
        }
        let cursor = Data(text.readableBytesView).base64EncodedString()
        return (items.filter { $0.name != "cursor" } + [("cursor", cursor)]).map { name, value in
            "\(PercentEncoding.encode(name, keeping: "_:"))=\(PercentEncoding.encode(value, keeping: "-._~,"))"
        }.joined(separator: "&")
    }

    /// Takes the values of a long cursor from the record that `cursorRecord` names; `nil`: there is none.
    mutating func completeCursor(from record: UserRecord?) throws(Problem) {
        let values = record.map { record in query.sortKeys.map { record.content(of: $0.column) } }
        guard let values, Self.hash(of: values) == cursorRecord?.hash else {
            faults.add("the last record of the page before has changed; begin again", at: "query.cursor", nil)
            throw .invalid(faults)
        }
        query.cursor = values
    }

    private static func text(of cursor: [FieldValue.Content]) -> ByteBuffer {
        var text = ByteBuffer()
        text.writeJSON(JSONValue.array(cursor.map { if case .json(let text) = $0 { .string(text) } else { $0.json } }))
        return text
    }

    private static func hash(of cursor: [FieldValue.Content]) -> String {
        String(SipHash(key0: 0, key1: 0).hash([UInt8](text(of: cursor).readableBytesView)) >> 64, radix: 16)
    }

    private mutating func readCursor(_ text: String) {
        let (keys, value) = (query.sortKeys, Data(base64Encoded: text).flatMap { try? JSONValue(parsing: $0) })
        if case .object(let long) = value, let id = long.string("id"), let hash = long.string("hash") {
            return cursorRecord = (id, hash)
        }
        if case .array(let values) = value, values.count == keys.count {
            let cursor = zip(keys, values).compactMap {
                ($0.column.type == .json ? .string : $0.column.type).content(of: $1)
            }
            if cursor.count == keys.count { return query.cursor = cursor }
        }
        faults.add("expected the cursor of a page with the same order", at: "query.cursor", nil)
    }

    private mutating func readOrder(_ text: String) {
        let keys = text.split(separator: ",")
        guard keys.count <= Self.maximumSortKeyCount else {
            return faults.add("expected at most \(Self.maximumSortKeyCount) fields", at: "query.sort", nil)
        }
        // A plus sign in a query is a blank.
        query.order = keys.compactMap { key in
            column(String(key.dropFirst("-+ ".contains(key.prefix(1)) ? 1 : 0)), at: "sort").map {
                ($0, key.first == "-")
            }
        }
    }

    private mutating func readCondition(_ name: String, _ text: String) {
        let parts = name.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        guard let column = column(parts[0], at: name) else { return }
        let test: RecordQuery.Test?
        switch parts.count > 1 ? parts[1] : "eq" {
        case "in":
            let texts = text.utf8.split(separator: UInt8(ascii: ","), omittingEmptySubsequences: false)
            test = .oneOf(texts.compactMap { value(String(Substring($0)), column.type, at: name) })
        case "null": test = value(text, .boolean, at: name).map { .isNull($0 == .boolean(true)) }
        case "contains": test = .contains(text)
        case "starts_with":
            // SQLite orders all numbers before all texts.
            if [.boolean, .integer, .number].contains(column.type) {
                faults.add("does not apply to the type \(column.type)", at: Self.location(name), nil)
            }
            test = .startsWith(text)
        case let other:
            guard let comparison = Self.comparisons[other] else {
                return faults.add("unknown operator; expected one of \(Self.operators)", at: Self.location(name), nil)
            }
            test = value(text, column.type, at: name).map { .compare(comparison, $0) }
        }
        if let test { query.conditions.append((column, test)) }
    }

    private mutating func value(_ text: String, _ type: FieldType, at name: String) -> FieldValue.Content? {
        var json = type.json(ofText: text)
        // The plus sign of an offset arrives as a blank, unless the client has encoded it.
        if type == .timestamp, type.content(of: json) == nil, let blank = text.lastIndex(of: " ") {
            json = .string(text.replacingCharacters(in: blank...blank, with: "+"))
        }
        if type == .boolean, let value = ["true": true, "1": true, "false": false, "0": false][text.lowercased()] {
            json = .boolean(value)
        }
        let content = type.content(of: json) ?? (type == .integer ? FieldType.number.content(of: json) : nil)
        if let content, content != .null { return content }
        faults.add(
            "expected \(type)\(content == nil ? "" : "; ask with :null=true")", at: Self.location(name), .string(text))
        return nil
    }

    private mutating func column(_ name: String, at parameter: String) -> Column? {
        if let column = columns.first(where: { $0.name == name }) { return column }
        faults.add("unknown field or parameter", at: Self.location(parameter), .string(name))
        return nil
    }

    private static func location(_ name: String) -> String { "query.\(name.prefix(100))" }
}
