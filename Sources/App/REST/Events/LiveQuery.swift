internal import HTTPTypes
internal import NIOCore
internal import Operations
internal import Replication
internal import Runtime
internal import Store

/// The records that one reader of `/events/{collection}` follows.
final class LiveQuery: Sendable {
    private let resource: RecordResource
    private let store: Store
    private let query: RecordQuery
    /// The conditions, each with the place of its column.
    private let tests: [(place: Int, test: RecordQuery.Test)]
    private let wantsSnapshot: Bool

    /// Throws a 422 with all faults of the query.
    init(_ arguments: Arguments, _ resource: RecordResource, _ store: Store) throws(Problem) {
        let layout = resource.declaration.layout
        var query = try RecordList(arguments, layout, isLive: true).query
        // All readers may want their snapshots at once, after a restart.
        (query.limit, query.maxBytes) = (256, 16 << 10)
        query.order = query.cheapestOrder
        (self.resource, self.store, self.query) = (resource, store, query)
        tests = query.conditions.compactMap { column, test in layout.columns.firstIndex(of: column).map { ($0, test) } }
        wantsSnapshot = arguments.boolean("snapshot") == true
    }

    var view: EventView<RecordEvent> {
        EventView(beginsWithSnapshot: wantsSnapshot, name: { self.name(of: $0) }) {
            let rest = LockedBox<RecordQuery?>(self.query)
            return { try await self.nextPart(of: rest) }
        }
    }

    private func name(of event: RecordEvent) -> StaticString? {
        guard event.resource === resource else { return nil }
        return switch (matches(event.old), matches(event.new)) {
        case (false, false): nil
        case (false, true): "created"
        case (true, true): "updated"
        case (true, false): event.new == nil ? "deleted" : "left"
        }
    }

    private func matches(_ values: [FieldValue.Content]?) -> Bool {
        guard let values else { return false }
        return tests.indices.allSatisfy { tests[$0].test.isMet(by: values[tests[$0].place]) }
    }

    /// The parts of a snapshot are of different moments. The events that follow cover each change since before the first.
    private func nextPart(of rest: LockedBox<RecordQuery?>) async throws -> ByteBuffer? {
        guard var query = rest.value else { return nil }
        let page: RecordQuery.Page
        do { page = try await store.page(query, timeLimit: RecordListText.timeLimit) } catch {
            throw error == .cancelled ? Problem.slowQuery(query) : error
        }
        query.cursor = page.next
        rest.value = page.next == nil ? nil : query
        var text = ByteBuffer()
        for row in page.rows {
            text.writeStaticString("event: created\ndata: {\"record\":")
            resource.form.write(row, to: &text)
            text.writeStaticString("}\n\n")
        }
        return text
    }
}

extension RecordResource {
    var liveOperation: Operation {
        let name = declaration.name
        let event = Schema.object(
            named: "\(name).event",
            [.required("record", shown), .optional("local", .boolean), .optional("origin", .string())])
        let snapshot = Operation.Parameter(
            "snapshot", in: .query, .boolean, "Begin with `reset`, a `created` for each matching record, and `ready`.")
        return Operation(
            id: "follow-\(name)-records", method: .get, path: "/events/\(name)", tag: "/api/\(name)",
            summary: "Follow records",
            note:
                "Server-sent events, with the conditions of a list. `left` is for a record that matches no longer. After each `reset` "
                + "all matching records come anew, and then `ready`.",
            parameters: [snapshot, .lastEventID],
            answer: .events(
                note: "Events, until the node stops.",
                ["created": event, "updated": event, "deleted": event, "left": event])
        ).onRecords(query: .free).open(to: declaration.readers)
    }
}
