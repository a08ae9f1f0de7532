internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes

/// The description of a list's query.
extension RecordList {
    static let note: String =
        "Each other parameter is a condition: `field=value`, or `field:op=value` with one of \(RecordSelection.operators). "
        + "A repeated `field=value` finds either value. Without `limit` the answer has all records, and is sent while they are read."
    static let expandNote: String = "References with commas between them. `_expand` then has their records, or null."
    /// The server checks these before the endpoint runs.
    static let parameters: [Operation.Parameter] = [
        .init("sort", in: .query, .string().example("-id"), "Fields with commas between them; `-` descends."),
        .init("fields", in: .query, .string().example("id"), "The fields to show besides `id`."),
        .pageLimit(upTo: Int64(RecordSelection.maximumLimit), items: "records"),
        .init("cursor", in: .query, .string(), "Take it from the `Link` header of the previous page, of any node."),
        .init("count", in: .query, .boolean, "Adds `X-Total-Count`, the number of all matching records."),
    ]

    /// The other options, and the conditions on each column.
    static func freeParameters(of layout: CollectionLayout, isLive: Bool = false) -> [Operation.Parameter] {
        func option(_ option: Option, _ schema: Schema, _ note: String) -> Operation.Parameter {
            // A generator of clients would give `Total` and `total` one name.
            let isTaken: Bool = layout.fields.contains { $0.name.lowercased() == option.rawValue }
            return Operation.Parameter((isTaken ? "_" : "") + option.rawValue, in: .query, schema, note)
        }
        let listed: String = layout.searchList.map { "`\($0.name)`" }.joined(separator: " or ")
        let searched: String = listed.isEmpty ? "some string field" : listed
        let search: Operation.Parameter = option(
            .q, .string(), "Each word occurs in \(searched), without regard to case and accents.")
        var others: [Operation.Parameter] = [
            option(.offset, .integer(0...Int64(RecordSelection.maximumOffset)), "Skips so many records."),
            option(
                .group, .string(),
                "One row for each group: fields with commas between them. A timestamp takes `:day`, `:month` or `:year`."
            ),
            option(
                .total, .string(),
                "What each row has: `count`, and `sum`, `avg`, `min` or `max` of a field. `sum:price` gives `sum_price`."
            ),
            option(.format, .string(values: ["json", "csv"]), "`csv` gives a table for spreadsheets."),
        ]
        if !layout.references.isEmpty { others.append(option(.expand, .string(), expandNote)) }
        return [search] + (isLive ? [] : others) + layout.columns.flatMap { conditions(on: $0, in: layout) }
    }

    private static func conditions(on column: CollectionLayout.Column, in layout: CollectionLayout) -> [Operation
        .Parameter]
    {
        func condition(_ operation: String, _ schema: Schema, _ note: String) -> Operation.Parameter {
            Operation.Parameter(column.name + operation, in: .query, schema, "`\(column.name)` \(note).")
        }
        guard column.kind != .set else { return [condition(":has", .string(), "has this element")] }
        let value: Schema =
            switch column.type {
            case .timestamp: .string(format: "date-time")
            case .string, .json: .string()
            // An integer compares with any number.
            case .integer, .number: .number
            case .boolean: .boolean
            }
        let isOption: Bool = Option(rawValue: column.name.lowercased()) != nil || column.name.lowercased() == "snapshot"
        var all: [Operation.Parameter] = [
            condition(isOption ? ":eq" : "", value, "is this"), condition(":ne", value, "is another value"),
            condition(":null", .boolean, "is null, or is not"),
        ]
        guard column.type != .boolean, column.type != .json else { return all }
        all.append(condition(":in", .string(), "is one of the values between commas"))
        for (name, sign) in [("lt", "<"), ("lte", "≤"), ("gt", ">"), ("gte", "≥")] {
            all.append(condition(":\(name)", value, "\(sign) this"))
        }
        guard column.type == .string else { return all }
        return all + [
            condition(":contains", value, "contains this"), condition(":starts_with", value, "begins with this"),
        ]
    }
}

extension Operation.Header {
    /// Of a list with `count`.
    static let totalCount: Self? = HTTPField.Name("X-Total-Count").map {
        Self(name: $0, note: "With `count=true`: the number of all matching records.")
    }
}
