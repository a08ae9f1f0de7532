internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore

extension Node {
    /// A `SELECT` over declared collections, with a column `id` that differs in each row.
    public struct View: Sendable {
        private(set) var json: JSONValue

        /// - Parameters:
        ///   - sql: it sees no expired record.
        ///   - readers: the roles, or `public`, that may use the routes of the view. A view over a collection with `access`
        ///     needs them; `[]` is nobody. They do not bind Swift code.
        ///   - owner: the column that the role `owner` is judged by.
        public init(sql: String, readers: [String]? = nil, owner: String? = nil) {
            json = .object(ifAny: [
                "sql": .string(sql), "access": readers.map { ["read": .array($0.map(JSONValue.string))] },
                "owner": owner.map(JSONValue.string),
            ])
        }

        /// The same view, of which the role `team` reads the rows whose column is among the values of a JWT's `claim`.
        public func shared(byTeam column: String, claim: String) -> View {
            guard case .object(var object) = json else { return self }
            object.members.removeAll { $0.name == "team" }
            object.append("team", ["field": .string(column), "claim": .string(claim)])
            var view: View = self
            view.json = .object(object)
            return view
        }
    }

    /// Up to `limit` rows of a declared view, at most 1,000, as values of a type whose properties are its columns.
    public func rows<Row: Decodable>(
        ofView name: String, where conditions: [Condition] = [], sortedBy order: [SortKey] = [], limit: Int = 100,
        offset: Int = 0, as type: Row.Type = Row.self
    ) async throws(NodeError) -> [Row] {
        guard let view = declarations.views.first(where: { $0.name == name }) else {
            throw NodeError(.configuration, "the configuration declares no view \(name.debugDescription)")
        }
        return try await rows(
            of: CollectionShape(view, clock: clock).selection(conditions, order: order, limit: limit, offset: offset))
    }

    func rows<Row: Decodable>(of selection: RecordSelection) async throws(NodeError) -> [Row] {
        let columns: [CollectionLayout.Column] = selection.query.columns
        return try await page(selection.query).rows.map { (values) throws(NodeError) in
            let object: JSONObject = JSONObject(zip(columns, values).map { ($0.name, $1.json) })
            do { return try RecordCoding.decode(Row.self, from: JSONValue.object(object)) } catch {
                let names: String = columns.map(\.name).joined(separator: ", ")
                throw NodeError(.undecodable, "a row with the columns \(names) is no \(Row.self)")
            }
        }
    }
}

extension RecordCollection {
    /// One row for each group of the records that meet all conditions, up to `limit` and at most 1,000.
    ///
    /// ```swift
    /// struct Day: Decodable { let sold_at: String, count: Int, sum_price: Int }
    /// let days: [Day] = try await sales.totals(["count", "sum:price"], groupedBy: ["sold_at:day"])
    /// ```
    ///
    /// `totals` and `groups` are written as in a URL. Without groups there is one row.
    public func totals<Row: Decodable>(
        _ totals: [String], groupedBy groups: [String] = [], where conditions: [Node.Condition] = [],
        sortedBy order: [Node.SortKey] = [], limit: Int = 1_000, offset: Int = 0, as type: Row.Type = Row.self
    ) async throws(NodeError) -> [Row] {
        try await node.rows(
            of: completed(
                shape.selection(conditions, order: order, limit: limit, offset: offset, totals: (totals, groups))))
    }
}
