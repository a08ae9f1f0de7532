internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSStore
internal import AutoClusterSyncNode
internal import Foundation
internal import HTTPTypes

/// The records that a client asks for in the query of a list.
struct RecordList: Sendable {
    /// A parameter that is no condition. With `_` before it, its name always means the parameter.
    enum Option: String, CaseIterable {
        case sort, fields, limit, cursor, count, q, offset, group, total, format, expand

        /// Whether a field of this name takes the name without `_`.
        var yieldsToField: Bool { ![.sort, .fields, .limit, .cursor, .count].contains(self) }

        init?(_ name: String, in layout: CollectionLayout) {
            self.init(rawValue: name.hasPrefix("_") ? String(name.dropFirst()) : name)
            if yieldsToField, layout.fields.contains(where: { $0.name == name }) { return nil }
        }
    }

    static let csvMediaType: String = "text/csv"

    var selection: RecordSelection
    /// `false`: all records.
    let isPaged: Bool
    private(set) var wantsCount: Bool = false
    private(set) var wantsCSV: Bool
    let rights: Rights
    /// See `Expansion`.
    private(set) var expanded: String?
    /// The query without the place of the page.
    private var items: [(name: String, value: String)] = []

    /// Throws `invalid` with all faults. `isLive`: the query of a stream, which has only conditions, `q` and `snapshot`.
    init(_ arguments: Arguments, _ declaration: CollectionDeclaration, isLive: Bool = false) throws(NodeError) {
        rights = Rights(arguments.caller, declaration)
        selection = RecordSelection(declaration, rights)
        wantsCSV = arguments.headers[.accept].map(Self.prefersCSV) ?? false
        var options: [Option: String] = [:]
        var conditions: [(name: String, texts: [String])] = []
        for (name, value) in Self.translated(arguments.query) where !isLive || name != "snapshot" {
            let option: Option? = Option(name, in: declaration.layout)
            if option != .cursor, option != .offset { items.append((name, value)) }
            if let option {
                if isLive, option != .q { selection.refuse(name, "does not apply to a live query") }
                if options.updateValue(value, forKey: option) != nil { selection.refuse(name, "expected once") }
            } else if name.hasSuffix(":in") {
                let texts = value.utf8.split(separator: UInt8(ascii: ","), omittingEmptySubsequences: false)
                conditions.append((name, texts.map { String(Substring($0)) }))
            } else if !name.utf8.contains(UInt8(ascii: ":")) || name.hasSuffix(":eq"),
                let same = conditions.firstIndex(where: { $0.name == name })
            {
                conditions[same].texts.append(value)
            } else {
                conditions.append((name, [value]))
            }
        }
        isPaged = options[.limit] != nil
        let advice: String =
            isLive
            ? "; a condition looks like price:lt=500"
            : "; a condition looks like price:lt=500, an order like sort=-price, and a page like limit=20&offset=40"
        for (name, texts) in conditions { selection.add(condition: name, texts, advice: advice) }
        if let text = options[.q] { selection.search(for: text) }
        if !isLive { read(options) }
        try selection.finish(cursor: isLive ? nil : options[.cursor], isLive: isLive)
    }

    /// The references whose conditions need `complete`. The answer then depends on their collections too.
    func namedTargets(of declaration: CollectionDeclaration, among all: [String: RecordResource], for caller: Caller)
        -> [Expansion.Target]
    {
        guard !declaration.layout.references.isEmpty else { return [] }
        return declaration.fields.compactMap { field -> Expansion.Target? in
            guard field.references != nil, !selection.namedValues(of: field.column).isEmpty else { return nil }
            return Expansion.Target(field, of: declaration, among: all, for: caller)
        }
    }

    /// See `Node.completeReferences`.
    mutating func complete(_ targets: [Expansion.Target], from node: Node, _ arguments: Arguments) async throws {
        guard targets.contains(where: \.reference.hasTwoSpellings) else { return }
        selection = try await ListCaller(arguments).run { [selection] in
            var completed: RecordSelection = selection
            try await node.completeReferences(targets.map(\.reference), of: &completed)
            return completed
        }
    }

    /// `_start`, `_end` and `_order` are the words of json-server, which front ends such as react-admin send.
    private static func translated(_ query: [(name: String, value: String)]) -> [(name: String, value: String)] {
        guard query.contains(where: { $0.name == "_end" || $0.name == "_order" }) else { return query }
        let start: Int = query.first { $0.name == "_start" }.flatMap { Int($0.value) } ?? 0
        let order: String? = query.first { $0.name == "_order" }?.value.lowercased()
        return query.flatMap { name, value -> [(name: String, value: String)] in
            switch name {
            case "_start": [("_offset", value)]
            case "_end": [("_limit", String((Int(value) ?? 0) &- start)), ("_count", "true")]
            case "_order" where order == "asc" || order == "desc": []
            case "_sort" where order == "desc": [(name, "-" + value)]
            default: [(name, value)]
            }
        }
    }

    private mutating func read(_ options: [Option: String]) {
        func names(_ option: Option) -> [String]? { options[option]?.split(separator: ",").map(String.init) }
        if let limit = options[.limit] { selection.limit(to: Int(limit) ?? 0) }
        if let offset = options[.offset] { selection.skip(Int(offset) ?? -1) }
        if options[.total] != nil || options[.group] != nil {
            selection.total(names(.total) ?? [], by: names(.group) ?? [])
        }
        // A plus sign in a query is a blank.
        if let keys = names(.sort) {
            selection.sort(
                by: keys.map { (String($0.dropFirst(["-", "+", " "].contains($0.first) ? 1 : 0)), $0.first == "-") })
        }
        if let fields = names(.fields) { selection.keep(fields: fields + (names(.expand) ?? [])) }
        if let count = options[.count]?.lowercased() {
            wantsCount = count == "true" || count == "1"
            if !wantsCount, count != "false", count != "0" { selection.refuse("count", "expected true or false") }
        }
        if let format = options[.format] {
            wantsCSV = format == "csv"
            if !wantsCSV, format != "json" { selection.refuse("format", "expected json or csv") }
        }
        expanded = options[.expand]
        if expanded != nil, wantsCSV || selection.query.totals != nil {
            selection.refuse("expand", "does not apply to totals or CSV")
        }
    }

    /// Whether `Accept` gives CSV more weight than JSON (RFC 9110 §12.5.1).
    private static func prefersCSV(_ accept: String) -> Bool {
        guard accept.utf8.count >= csvMediaType.utf8.count else { return false }
        let ranges: [[Substring]] = accept.lowercased().filter { $0 != " " }.split(separator: ",").map {
            $0.split(separator: ";")
        }
        func weight(_ type: String) -> Double {
            ranges.first { $0.first == type[...] }.map { parts in
                parts.first { $0.hasPrefix("q=") }.flatMap { Double($0.dropFirst(2)) } ?? 1
            } ?? 0
        }
        return weight(csvMediaType) > weight("application/json")
    }

    /// The query of the page that begins at this place, percent-encoded.
    func queryText(behind cursor: String) -> String {
        var text: String = ""
        text.reserveCapacity(256)
        for (name, value) in items {
            text += PercentEncoding.encode(name, keeping: "_:") + "="
            text += PercentEncoding.encode(value, keeping: "-._~,") + "&"
        }
        text += "cursor="
        text += PercentEncoding.encode(cursor, keeping: "-._~,")
        return text
    }
}
