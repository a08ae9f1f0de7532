internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import NIOCore

/// The records that one reader of `/events/{collection}` follows.
final class LiveQuery: Sendable {
    private let resource: RecordResource
    /// The collections whose records the conditions name.
    private let named: [RecordResource]
    private let node: Node
    private let caller: ListCaller
    private let filter: RecordFilter
    private let wantsSnapshot: Bool
    /// All that `filter` was made of, as bytes: Swift takes texts for equal that a filter tells apart.
    private let key: [UInt8]
    private let reach: Reach
    /// The places of these columns among the values of an event.
    private let places: (owner: Int?, team: Int?)

    /// Throws `invalid` with all faults of the query.
    init(_ arguments: Arguments, _ resource: RecordResource, among all: [String: RecordResource], _ node: Node)
        async throws
    {
        let declaration: CollectionDeclaration = resource.declaration
        var list: RecordList = try .init(arguments, declaration, isLive: true)
        let targets: [Expansion.Target] = list.namedTargets(of: declaration, among: all, for: arguments.caller)
        try await list.complete(targets, from: node, arguments)
        named = targets.filter(\.reference.hasTwoSpellings).map(\.resource)
        filter = RecordFilter(list.selection)
        (self.resource, self.node, wantsSnapshot) = (resource, node, arguments.boolean("snapshot") == true)
        var caller: ListCaller = ListCaller(arguments)
        // The status is sent before a snapshot, so no 503 can tell of a long wait.
        caller.isPatient = true
        self.caller = caller
        reach = list.rights.read
        let columns: [CollectionLayout.Column] = declaration.layout.columns
        places = (columns.firstIndex { $0 == declaration.owner }, columns.firstIndex { $0 == declaration.team?.column })
        let texts: [String] =
            ["\(UInt(bitPattern: ObjectIdentifier(resource)))"]
            + arguments.query.filter { $0.name != "snapshot" }.flatMap { [$0.name, $0.value] }
        // No text of UTF-8 has these bytes.
        func bytes(_ texts: [String]) -> [UInt8] { texts.flatMap { Array($0.utf8) + [0xff] } + [0xfe] }
        key = list.rights.read.bytes + ([texts] + list.selection.addedSpellings).flatMap(bytes)
    }

    var view: EventView<ChangeEvent> {
        var view: EventView<ChangeEvent> = EventView(
            beginsWithSnapshot: wantsSnapshot, key: key, wantsAny: { self.wantsAny(of: $0) },
            name: { self.name(of: $0) }
        ) {
            let rest = LockedBox(RecordParts(self.filter.snapshot))
            return { try await self.caller.run { try await self.nextPart(of: rest) } }
        }
        view.hasEnded = { [resource, named] in resource.isReplaced.isSet || named.contains { $0.isReplaced.isSet } }
        guard reach != .all else { return view }
        view.ownData = { event in
            guard self.isGivenAway(event) else { return nil }
            var data: ByteBuffer = ByteBuffer()
            event.writeData(of: event.old ?? [], to: &data)
            return data
        }
        return view
    }

    /// Whether the record is out of reach after the change. For the reader that is a delete.
    private func isGivenAway(_ event: ChangeEvent) -> Bool {
        guard reach != .all, let new = event.new else { return false }
        func value(_ place: Int?) -> FieldValue { place.map { FieldValue(new[$0]) } ?? .null }
        return !reach.contains(Ownership(owner: value(places.owner), team: value(places.team)))
    }

    private func wantsAny(of events: [ChangeEvent]) -> Bool {
        events.contains { $0.resource === resource && filter.transition(from: $0.old, to: $0.new) != nil }
    }

    private func name(of event: ChangeEvent) -> StaticString? {
        guard event.resource === resource else { return nil }
        return switch filter.transition(from: event.old, to: event.new) {
        case nil: nil
        case .created: "created"
        case .updated: "updated"
        case .deleted: "deleted"
        case .left: isGivenAway(event) ? "deleted" : "left"
        }
    }

    private func nextPart(of rest: LockedBox<RecordParts>) async throws -> ByteBuffer? {
        var parts: RecordParts = rest.value
        let page: RecordQuery.Page?
        do { page = try await parts.next(from: node) } catch {
            throw error.code == .slowQuery || error.code == .unavailable ? Problem(error) : error
        }
        rest.value = parts
        guard let page else { return nil }
        var text = ByteBuffer()
        for row in 0..<page.rowCount {
            text.writeStaticString("event: created\ndata: {\"record\":")
            resource.form.write(row: row, of: page, to: &text)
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
        var operation: Operation = Operation(
            id: "follow-\(name)-records", method: .get, path: "/events/\(name)", tag: "/api/\(name)",
            summary: "Follow records",
            note:
                "Server-sent events, with the conditions of a list. `left` is for a record that matches no longer. After each `reset` "
                + "all matching records come anew, and then `ready`.",
            parameters: [snapshot, .lastEventID],
            answer: .events(
                note: "Events, until the node stops.",
                ["created": event, "updated": event, "deleted": event, "left": event])
        ).onRecords(query: .free).open(to: declaration.admission(to: [.read]))
        operation.freeParameters = { [layout = declaration.layout] in
            RecordList.freeParameters(of: layout, isLive: true)
        }
        return operation
    }
}
