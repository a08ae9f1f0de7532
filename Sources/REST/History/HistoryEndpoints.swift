internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import HummingbirdCore
internal import NIOCore

/// History, undo, conflicts and compaction. Each needs the rights to read, and to update or delete.
struct HistoryEndpoints: Sendable {
    let node: Node
    let resources: [RecordResource]
    let lists: Lists
    let basePath: String

    func all(_ consistency: Consistency) -> [Endpoint] {
        let kept: [RecordResource] = resources.filter { $0.declaration.layout.history != nil }
        let writers: Access = resources.reduce(Access(followsServer: resources.isEmpty)) {
            $0.union($1.declaration.admission(to: [.update, .delete]))
        }
        let common: [Endpoint] = [
            consistency.around(Endpoint(.listConflicts.open(to: writers)) { try await conflicts($0) }),
            consistency.around(Endpoint(.dismissConflicts.open(to: writers)) { try await dismiss($0) }),
            consistency.around(Endpoint(.listRecentChanges.open(to: writers)) { try await recentChanges($0) }),
            consistency.around(ChangesEndpoint(node: node, resources: resources, lists: lists).endpoint),
            Endpoint(.undo()) { try await undoCollection($0) }, Endpoint(.compact()) { try await compact($0) },
            MigrationEndpoint(node: node, resources: resources).endpoint,
        ]
        return common
            + kept.flatMap { resource -> [Endpoint] in
                let operations: (list: Operation, undo: Operation) = resource.historyOperations
                let concerns: [WriteConcern] = resource.declaration.writeConcern.map { [$0] } ?? []
                return [
                    consistency.around(
                        Endpoint(operations.list) { arguments in
                            try await resource.withKeyAdvice(for: arguments) { try await versions(resource, arguments) }
                        }),
                    consistency.around(
                        Endpoint(operations.undo.withIdempotencyKey) { arguments in
                            try await resource.withKeyAdvice(for: arguments) {
                                try await undo(
                                    resource, arguments, KeyedRequest(arguments, of: operations.undo),
                                    consistency.keyedWrites)
                            }
                        }, concerns: concerns),
                ]
            }
    }

    /// Throws unless the caller may see the history of this record. It must be known to have been in reach at its end.
    private func admit(_ caller: Caller, to key: RowKey, of resource: RecordResource) async throws -> Rights {
        let rights: Rights = .init(caller, resource.declaration)
        guard rights.hasHistory else { throw caller.refusal }
        guard !rights.hasWholeHistory else { return rights }
        var last: UserRecord? = try await node.row(key)?.record
        if last == nil, resource.declaration.layout.history != nil {
            do throws(NodeError) {
                let versions: [RecordVersion] = try await node.versions(
                    of: key, in: resource.declaration, before: nil, limit: 2
                ).versions
                last = versions.lastKnownRecord
            } catch { guard error.code == .notFound else { throw error } }
        }
        guard last != nil, !rights.hides(last) else { throw Problem.noSuchRecord }
        return rights
    }

    private func resource(named name: String?, for caller: Caller) throws(Problem) -> RecordResource {
        guard let resource = resources.first(where: { $0.declaration.name == name }) else { throw .noSuchCollection }
        guard Rights(caller, resource.declaration).hasHistory else { throw caller.refusal }
        return resource
    }

    /// Ends a long answer once a reload has changed the caller's rights.
    private func guarded(_ body: ResponseBody, of all: [RecordResource], for caller: Caller) -> ResponseBody {
        guard body.contentLength == nil else { return body }
        return body.guarded {
            all.allSatisfy {
                !$0.isReplaced.isSet || $0.presentRights(of: caller, on: node) == Rights(caller, $0.declaration)
            }
        }
    }

    private func time(in body: JSONObject) throws(Problem) -> Int64 {
        guard let now = node.figures?.wallMilliseconds, let time = body.string("to").flatMap(PastTime.init) else {
            throw .unavailable
        }
        return time.milliseconds(at: now)
    }

    private func versions(_ resource: RecordResource, _ arguments: Arguments) async throws -> Response {
        let (key, limit): (RowKey, Int64?) = (
            try resource.rules.key(arguments.text("id") ?? ""), arguments.integer("limit")
        )
        let rights: Rights = try await admit(arguments.caller, to: key, of: resource)
        let count: Int = limit.map(Int.init) ?? 100
        var cursor: Int64?
        if let given = arguments.text("cursor") {
            cursor = try await node.place(of: given, of: key, in: resource.declaration, limit: count)
        }
        let body: ResponseBody = try await lists.body(for: arguments.client, as: arguments.caller) {
            var page: (versions: [RecordVersion], next: Int64?) = try await node.versions(
                of: key, in: resource.declaration, before: cursor, limit: count)
            // The history of a confined caller begins where the record came into its reach.
            if let other = page.versions.firstIndex(where: { rights.hides($0.record) }) {
                page = (Array(page.versions[..<other]), nil)
            }
            cursor = page.next
            let bytes: Int = page.versions.byteCount
            return Lists.Part(count: page.versions.count, bytes: bytes, isLast: limit != nil || page.next == nil) {
                [page] in
                $1.writeJSON(json(page.versions[$0], of: resource))
            }
        }
        var headers: HTTPFields = .privateJSON
        if let limit, let place = cursor {
            let cursor: String = try await node.cursor(at: place, of: key, in: resource.declaration, limit: count)
            headers.setNextPage("\(resource.location(of: key))/history?limit=\(limit)&cursor=\(cursor)")
        }
        return Response(status: .ok, headers: headers, body: guarded(body, of: [resource], for: arguments.caller))
    }

    private func json(_ version: RecordVersion, of resource: RecordResource) -> JSONValue {
        [
            "at": .string(Timestamp.format(version.milliseconds)), "origin": .string(node.name(of: version.origin)),
            "record": version.record.map(resource.json) ?? .null, "version": .string(version.name),
        ]
    }

    /// Shows of each record what its own history would show.
    private func recentChanges(_ arguments: Arguments) async throws -> Response {
        guard let name = arguments.text("collection") else { throw Problem.noCollectionNamed }
        let resource: RecordResource = try resource(named: name, for: arguments.caller)
        let rights = Rights(arguments.caller, resource.declaration)
        let isDeletedOnly: Bool = arguments.boolean("deleted") == true
        let limit: Int = arguments.integer("limit").map(Int.init) ?? Operation.defaultRecentCount
        let selection = RecentChanges.Selection(isDeletedOnly: isDeletedOnly, limit: limit) { versions in
            guard !rights.hasWholeHistory else { return versions }
            guard let last = versions.lastKnownRecord, !rights.hides(last) else { return [] }
            return Array(versions.prefix { !rights.hides($0.record) })
        }
        var next: String?
        let body: ResponseBody = try await lists.body(for: arguments.client, as: arguments.caller) {
            let page: (entries: [RecentChanges.Entry], next: String?) = try await node.recentChanges(
                in: resource.declaration, selection, after: arguments.text("cursor"))
            next = page.next
            let bytes: Int = page.entries.reduce(0) { $0 + $1.versions.byteCount }
            return Lists.Part(count: page.entries.count, bytes: bytes, isLast: true) { index, text in
                let entry: RecentChanges.Entry = page.entries[index]
                let versions: [JSONValue] = entry.versions.map { json($0, of: resource) }
                text.writeJSON(["id": .string(entry.key.id), "versions": .array(versions)])
            }
        }
        var headers: HTTPFields = .privateJSON
        if let next {
            let query: String = "collection=\(name)&deleted=\(isDeletedOnly)&limit=\(limit)&cursor=\(next)"
            headers.setNextPage("\(basePath)\(Operation.listRecentChanges.path)?\(query)")
        }
        return Response(status: .ok, headers: headers, body: guarded(body, of: [resource], for: arguments.caller))
    }

    private func undo(
        _ resource: RecordResource, _ arguments: Arguments, _ request: KeyedRequest?, _ keyedWrites: KeyedWrites
    ) async throws -> Response {
        // `Consistency.around` waits for the real ones.
        var concerns: [WriteConcern] = []
        let answer: Unconfirmed<Response>
        if let request {
            answer = try await keyedWrites.answer(request, arguments, concerns: &concerns) {
                try await planUndo(resource, arguments, isKeyed: true)
            } repeated: { replays in
                guard let replay = replays.first, let rights = resource.presentRights(of: arguments.caller, on: node)
                else { throw Problem.noSuchCollection }
                return .json(.ok, resource.body(of: resource.answer(to: replay, rights)))
            }
        } else {
            let work: Consistency.Transaction = try await planUndo(resource, arguments, isKeyed: false)
            answer = try await node.write(work.writes, .atomic, expecting: []).map(work.answer)
        }
        return try await node.confirm(answer, []).value
    }

    private func planUndo(_ resource: RecordResource, _ arguments: Arguments, isKeyed: Bool) async throws
        -> Consistency.Transaction
    {
        let key: RowKey = try resource.rules.key(arguments.text("id") ?? "")
        let asked: Rights = .init(arguments.caller, resource.declaration)
        guard asked.hasHistory else { throw arguments.caller.refusal }
        // An undo makes the node ask its peers, so it counts even if it then writes nothing.
        if asked.limits(for: [.update, .delete], in: resource.declaration)?.writes != nil {
            try resource.count(writes: 1, of: arguments)
        }
        let target: Node.UndoTarget =
            try arguments.body.string("version").map(Node.UndoTarget.version) ?? .time(time(in: arguments.body))
        _ = try await node.catchUp(on: key.collection)
        let rights: Rights = try await admit(arguments.caller, to: key, of: resource)
        let (past, undo): (PastRecord, WritePlan?) = try await node.planUndo(
            of: key, to: target, fields: arguments.body.undoFields, by: resource.rules,
            as: arguments.caller.name(in: resource.declaration))
        var tombstone: UserRecord?
        if past.now == nil {
            // This throws for an id that has no history.
            tombstone = try await node.versions(of: key, in: resource.declaration, before: nil, limit: 1)
                .versions.first?.tombstone
        }
        if rights.hides(past.then) { throw Problem.otherOwner }
        guard let undo else {
            await node.cover([key])
            return Consistency.Transaction(
                writes: isKeyed ? [resource.rules.idleUndo(of: key).write] : [], concerns: []
            ) { outcomes in
                if case .refused? = outcomes.first { throw NodeError.undoOvertaken }
                return .json(.ok, JSONValue.null)
            }
        }
        let plan: RecordResource.Plan = resource.plan(
            undo, to: past, over: tombstone, for: arguments.caller, rights, views: node.declarations.views)
        try resource.checkRightsHold(rights, of: arguments.caller, on: node)
        return Consistency.Transaction(writes: [plan.write], concerns: []) { outcomes in
            guard let outcome = outcomes.first, outcome != .missing else { return .json(.ok, JSONValue.null) }
            return .json(.ok, try resource.answer(to: outcome, of: plan).row.map(resource.json) ?? .null)
        }
    }

    private func conflicts(_ arguments: Arguments) async throws -> Response {
        var chosen: [RecordResource] = resources.filter { Rights(arguments.caller, $0.declaration).hasHistory }
        if let name = arguments.text("collection") { chosen = [try resource(named: name, for: arguments.caller)] }
        let rights: [String: Rights] = Dictionary(
            uniqueKeysWithValues: chosen.map { ($0.declaration.name, Rights(arguments.caller, $0.declaration)) })
        var pages: ConflictPages = ConflictPages(
            of: chosen.map(\.declaration), id: arguments.text("id"), after: arguments.text("cursor")
        ) { (conflict) throws(NodeError) in
            guard let rights = rights[conflict.key.collection], rights.hasHistory(of: conflict.ownership) else {
                return false
            }
            return rights.hasWholeHistory ? true : !rights.hides(try await node.row(conflict.key)?.record)
        }
        let limit: Int? = arguments.integer("limit").map(Int.init)
        let body: ResponseBody = try await lists.body(for: arguments.client, as: arguments.caller) {
            let page: [ConflictPages.Found] = try await pages.next(upTo: limit ?? 100, from: node)
            let bytes: Int = page.reduce(0) { $0 + 512 + $1.conflict.lost.bytes.count + $1.conflict.kept.bytes.count }
            return Lists.Part(count: page.count, bytes: bytes, isLast: limit != nil || pages.isAtEnd) {
                let (conflict, column): ConflictPages.Found = page[$0]
                $1.writeJSON([
                    "collection": .string(conflict.key.collection), "id": .string(conflict.key.id),
                    "field": .string(column.name), "lost": column.content(of: conflict.lost).json,
                    "kept": conflict.kept.content(as: column.type).json,
                    "origin": .string(node.name(of: conflict.stamp.origin)),
                    "at": .string(Timestamp.format(conflict.stamp.time.milliseconds)),
                ])
            }
        }
        var headers: HTTPFields = .privateJSON
        if limit != nil, !pages.isAtEnd {
            let items: KeyValuePairs<String, String?> = [
                "collection": arguments.text("collection"), "id": arguments.text("id"), "limit": limit.map(String.init),
                "cursor": pages.cursor,
            ]
            let query: [String] = items.compactMap { name, value in
                value.map { "\(name)=\(PercentEncoding.encode($0, keeping: "-._~:"))" }
            }
            headers.setNextPage("\(basePath)\(Operation.listConflicts.path)?\(query.joined(separator: "&"))")
        }
        return Response(status: .ok, headers: headers, body: guarded(body, of: chosen, for: arguments.caller))
    }

    private func dismiss(_ arguments: Arguments) async throws -> Response {
        let resource: RecordResource = try resource(named: arguments.body.string("collection"), for: arguments.caller)
        let (id, rights): (String, Rights) = (
            arguments.body.string("id") ?? "", Rights(arguments.caller, resource.declaration)
        )
        let key: RowKey = try resource.rules.key(id)
        try resource.checkRightsHold(rights, of: arguments.caller, on: node)
        if !rights.hasWholeHistory {
            if rights.hides(try await node.row(key)?.record) { throw Problem.noSuchRecord }
            // A deleted record may have the caller's conflicts, whatever this node knows of its versions.
            var visible: ConflictPages = .init(of: [resource.declaration], id: id) {
                rights.hasHistory(of: $0.ownership)
            }
            if try await visible.next(upTo: 1, from: node).isEmpty {
                _ = try await admit(arguments.caller, to: key, of: resource)
            }
        }
        let field: String? = arguments.body.string("field")
        if let named = rights.protectedFields.first(where: { $0.column.name == field }) {
            var barred: ConflictPages = .init(of: [resource.declaration], id: id) {
                rights.hasHistory(of: $0.ownership) && named.bars($0)
            }
            guard try await barred.next(upTo: 1, from: node).isEmpty else {
                throw Problem.protected(field: named.column.name)
            }
        }
        try await node.dismissConflicts(of: id, field: field, in: resource.rules) { conflict in
            rights.hasHistory(of: conflict.ownership) && !rights.protectedFields.contains { $0.bars(conflict) }
        }
        return Response(status: .noContent)
    }

    private func undoCollection(_ arguments: Arguments) async throws -> Response {
        let rules: RecordRules = try resource(named: arguments.text("collection"), for: arguments.caller).rules
        let time: Int64 = try time(in: arguments.body)
        let fields: [String]? = arguments.body.undoFields
        let after: String? = arguments.body.string("after")
        let consent = Consent(arguments.body)
        var notAsked: [String] = []
        var losses: [Loss] = []
        if after == nil {
            notAsked = try await node.catchUp(on: rules.declaration.name)
            losses = try await node.losses(ofUndoing: rules, to: time, fields: fields, notAsked: notAsked)
        } else if let after, !consent.isForced, !consent.isDryRun {
            notAsked = try await node.catchUpIfApart(on: rules.declaration.name)
            losses = try await node.losses(ofUndoing: rules, to: time, fields: fields, after: after, notAsked: notAsked)
        }
        try consent.check(losses)
        let page: Node.UndonePage = try await node.undo(
            rules, to: time, fields: fields, after: after, isDryRun: consent.isDryRun,
            as: arguments.caller.name(in: rules.declaration))
        var isPastKnown: Bool = false
        if consent.isDryRun, after == nil {
            isPastKnown = try await node.knowsPast(of: rules, at: time, fields: fields)
        }
        let increments: [JSONValue] = page.increments.map {
            ["field": .string($0.field), "records": .integer($0.recordCount), "change": .integer($0.change)]
        }
        return .json(
            .ok,
            .object(ifAny: [
                "to": .string(Timestamp.format(time)),
                "records": .array(page.changes.map { ["id": .string($0.id), "change": .string($0.change.rawValue)] }),
                "increments": .array(increments),
                "past_known": isPastKnown ? .boolean(true) : nil,
                "shortened": page.shortenedCount > 0 ? .integer(page.shortenedCount) : nil,
                "after": page.next.map(JSONValue.string), "not_asked": JSONValue.notAsked(notAsked),
                "losses": JSONValue.losses(losses),
            ]))
    }

    private func compact(_ arguments: Arguments) async throws -> Response {
        let rules: RecordRules = try resource(named: arguments.text("collection"), for: arguments.caller).rules
        let (id, after): (String?, String?) = (arguments.body.string("id"), arguments.body.string("after"))
        let page: Node.CompactedPage
        if let id {
            page = try await node.compact(id, by: rules, Consent(arguments.body))
            guard !page.ids.isEmpty else { throw Problem.noSuchRecord }
        } else {
            page = try await node.compact(after: after, by: rules, Consent(arguments.body))
        }
        return .json(
            .ok,
            .object(ifAny: [
                "ids": .array(page.ids.map(JSONValue.string)), "after": page.next.map(JSONValue.string),
                "not_asked": JSONValue.notAsked(page.notAsked), "losses": JSONValue.losses(page.losses),
            ]))
    }
}

extension JSONObject {
    /// The fields to which the body of an undo confines it.
    fileprivate var undoFields: [String]? { self["fields"] == nil ? nil : strings("fields") }
}

extension [RecordVersion] {
    /// The record of the latest version, or the one that a delete is known to have ended.
    fileprivate var lastKnownRecord: UserRecord? {
        first?.mayFollowUnseenWrites == false ? compactMap(\.record).first : nil
    }

    /// Their approximate memory.
    fileprivate var byteCount: Int { reduce(0) { $0 + ($1.record.map { Item.record($0).byteCount } ?? 64) } }
}

extension Rights {
    /// `nil` stands for a delete, which shows nothing.
    fileprivate func hides(_ version: UserRecord?) -> Bool {
        version.map { !hasHistory(of: ownership(of: $0)) } == true
    }
}

extension Rights.Field {
    /// Whether the conflict is one of this field, in a record in which the caller may not change it.
    fileprivate func bars(_ conflict: Conflict) -> Bool {
        column.storedName == conflict.field && !reach.contains(conflict.ownership)
    }
}

extension HTTPFields {
    /// For an answer without a tag, which no cache may keep.
    static var privateJSON: HTTPFields { [.contentType: "application/json", .cacheControl: "no-store"] }
}
