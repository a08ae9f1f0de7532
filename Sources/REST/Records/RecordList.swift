internal import ACSAPIValues
internal import ACSOperations
internal import ACSReplication
internal import ACSStore
internal import AutoClusterSyncNode
internal import Foundation
internal import HTTPTypes

/// The records that a client asks for in the query of a list.
struct RecordList: Sendable {
    static let note =
        "Each other parameter is a condition: `field=value`, or `field:op=value` with one of \(RecordSelection.operators). Without `limit` "
        + "the answer has all records, and is sent while they are read."
    static let parameters: [ACSOperations.Operation.Parameter] = [
        .init("sort", in: .query, .string().example("-created_at"), "Fields with commas between them; `-` descends."),
        .init("fields", in: .query, .string().example("created_at"), "The fields to show besides `id`."),
        .pageLimit(upTo: Int64(RecordSelection.maximumLimit), items: "records"),
        .init("cursor", in: .query, .string(), "Take it from the `Link` header of the previous page, of any node."),
        .init("count", in: .query, .boolean, "Adds `X-Total-Count`, the number of all matching records."),
    ]

    var selection: RecordSelection
    /// `false`: all records.
    let isPaged: Bool
    let wantsCount: Bool
    private let items: [(name: String, value: String)]

    /// Throws `invalid` with all faults. `isLive`: the query of a stream, which has only conditions and `snapshot`.
    init(_ arguments: Arguments, _ layout: CollectionLayout, isLive: Bool = false) throws(NodeError) {
        (selection, items) = (RecordSelection(layout), arguments.query)
        (isPaged, wantsCount) = (arguments.integer("limit") != nil, arguments.boolean("count") == true)
        if let limit = arguments.integer("limit") { selection.limit(to: Int(limit)) }
        for (name, value) in items {
            switch name {
            case "snapshot" where isLive: break
            case _ where isLive && Self.parameters.contains(where: { $0.name == name }):
                selection.refuse(name, "does not apply to a live query")
            case "limit", "count", "cursor": break
            case "sort":
                // A plus sign in a query is a blank.
                selection.sort(
                    by: value.split(separator: ",").map {
                        (String($0.dropFirst(["-", "+", " "].contains($0.first) ? 1 : 0)), $0.first == "-")
                    })
            case "fields": selection.keep(fields: value.split(separator: ",").map(String.init))
            case _ where name.hasSuffix(":in"):
                let texts = value.utf8.split(separator: UInt8(ascii: ","), omittingEmptySubsequences: false)
                selection.add(condition: name, texts.map { String(Substring($0)) })
            default: selection.add(condition: name, [value])
            }
        }
        try selection.finish(cursor: arguments.text("cursor"), isLive: isLive)
    }

    /// The query of the page that begins behind `cursor`, percent-encoded.
    func queryText(behind cursor: [FieldValue.Content]) -> String {
        (items.filter { $0.name != "cursor" } + [("cursor", RecordSelection.text(ofCursor: cursor))]).map {
            name, value in
            "\(PercentEncoding.encode(name, keeping: "_:"))=\(PercentEncoding.encode(value, keeping: "-._~,"))"
        }.joined(separator: "&")
    }
}
