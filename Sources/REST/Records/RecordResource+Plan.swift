internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes

/// From the request of a caller to a write that keeps within its rights and limits.
extension RecordResource {
    /// A write, alone or in a batch.
    struct Request {
        let action: RecordWrite.Action
        /// That in the path.
        let id: String?
        let body: JSONObject
        /// What the schema of the action has found in the body.
        let faults: [RequestFault]
        let conditions: Preconditions
        /// The valid one of the query.
        let ttl: String?
    }

    /// A write, and the rights that its answer obeys. A class, since it is large and its answer keeps it.
    final class Plan {
        let write: RecordWrite
        let rights: Rights
        /// Those that bind it.
        let limits: UserLimits?

        /// Whether it counts towards `limits.writes`.
        var isCounted: Bool { limits?.writes != nil }

        init(_ plan: WritePlan, _ rights: Rights, limits: UserLimits? = nil) {
            write = plan.write
            self.rights = rights
            self.limits = limits
        }
    }

    func plan(_ request: Request, for caller: Caller, _ rights: Rights, views: [CollectionDeclaration]) throws(Problem)
        -> Plan
    {
        guard request.action.verbs.contains(where: { rights[$0] != .nothing }) else { throw caller.refusal }
        // The record may have the faulty values already. Only a reader may learn whether it has.
        let broken: BrokenRules? =
            !request.faults.isEmpty && rights.readsUpdates
            ? BrokenRules(request.faults, request.action, request.body, by: rules) : nil
        guard request.faults.isEmpty || broken != nil else { throw .invalid(RequestFaults(list: request.faults)) }
        if rights.isUnbound { return Plan(try write(request, request.body, by: caller, despite: broken), rights) }
        var judge: WriteGuard = try writeGuard(for: request, caller, rights)
        judge.viewFilters = ReadFilter.ofViews(views, over: declaration.name, for: caller, rights)
        let creation: Creation? =
            request.action.verbs.contains(.create)
            ? Creation(request, by: caller, rights, declaration) : nil
        if let refusal = creation?.refusal, request.action == .create || rights.update == .nothing { throw refusal }
        var write: WritePlan = try write(
            request, creation?.body ?? request.body, by: caller, despite: broken, keeping: judge.kept)
        write.mayChooseEnd = rights.isComplete
        if write.draft.expiryNote == .pinned,
            rights.isUser || !request.action.verbs.contains(where: { isStaff(caller, to: $0) })
        {
            write.draft.expiryNote = .chosen
        }
        if let creation {
            if !creation.mayChooseTime { write.draft.createdAtMilliseconds = nil }
            if let team = declaration.team?.column, request.body[team.name] ?? .null == .null {
                write.draft.idScope = creation.ownership.team.bytes
            }
            // A create with a new id repeats none, so its owner can be a written value.
            let isFirst: Bool = request.id == nil && request.body["id"]?.recordID == nil && declaration.key.isEmpty
            // Any other create may merge into a record that this node lacks.
            let mayEnd: Bool = !isFirst && shortensLife(request) && !rights.delete.contains(creation.ownership)
            let claimed: [ArraySlice<UInt8>] =
                judge.viewFilters.flatMap { $0.fields(claimedBy: write.draft, over: nil) }
            let foreign: Problem? = creation.hasIDOfOthers && !claimed.isEmpty ? .foreignID : nil
            judge.withoutRecord = creation.refusal ?? foreign ?? (mayEnd ? .earlierEnd : nil)
            let supplied: [ArraySlice<UInt8>] = isFirst ? [] : creation.supplied + claimed
            judge.judgeCreate(by: write.draft, of: creation.ownership, supplied: supplied, emptied: creation.emptied)
        }
        let plan: Plan = bind(write, by: judge, verbs: request.action.verbs, owner: rights.membership.subject)
        let hasDeclaredLimits: Bool = plan.limits != nil && declaration.limits != nil
        if hasDeclaredLimits, plan.write.timeToLive?.length ?? 0 > declaration.timeToLive?.length ?? 0 {
            throw .longerTimeToLive
        }
        return plan
    }

    /// An operator's undo restores the whole version. Any other is a put of its declared fields, or a delete.
    /// `tombstone`: that of a record which is deleted now.
    func plan(
        _ undo: WritePlan, to past: PastRecord, over tombstone: UserRecord?, for caller: Caller, _ rights: Rights,
        views: [CollectionDeclaration]
    ) -> Plan {
        if rights.isComplete { return Plan(undo, rights) }
        let refusal: Problem = .forbidden("the caller lacks the right to what this undo does")
        var judge = WriteGuard(rights: rights, rules: rules, withoutRecord: refusal, outOfReach: refusal)
        guard let version = past.then else { return bind(undo, by: judge, verbs: [.delete], owner: nil) }
        let ownership: Ownership = rights.ownership(of: version)
        if rights.mayRestore(ownership) {
            judge.withoutRecord = rights.mayUndo(tombstone, of: ownership) ? nil : .foreignDelete
        }
        var put: WritePlan = undo
        put.narrowToDeclaredFields()
        // As new values, owner and team would undo a concurrent handover. As defaults, they would lose to the create of a
        // former owner.
        var own: [ArraySlice<UInt8>] = [rights.membership.ownerName, rights.membership.teamName].compactMap(\.self)
        own += ReadFilter.ofViews(views, over: declaration.name, for: caller, rights).flatMap(\.names)
        put.draft.inherited = version.fields.filter { own.contains($0.name) }
        judge.judgeCreate(by: put.draft, of: ownership, supplied: own)
        return bind(
            put, by: judge, verbs: [past.now == nil ? .create : .update],
            owner: ownership.owner == .null ? nil : ownership.owner)
    }

    private func isStaff(_ caller: Caller, to verb: Rights.Verb) -> Bool {
        caller.isNamed(in: declaration.access(to: verb), of: declaration)
    }

    private func write(
        _ request: Request, _ body: JSONObject, by caller: Caller, despite broken: BrokenRules?,
        keeping kept: [String] = []
    )
        throws(Problem) -> WritePlan
    {
        let keepsExpiry: Bool = request.ttl == TimeToLive.unchangedText
        // `rules` refuses any time to live for a collection that declares none.
        let timeToLive: TimeToLive? =
            keepsExpiry ? declaration.timeToLive ?? .never : request.ttl.flatMap(TimeToLive.init)
        var write: WritePlan
        do {
            write = try rules.plan(request.action, id: request.id, body, timeToLive: timeToLive, keeping: kept)
        } catch {
            throw Problem(error)
        }
        write.sign(as: caller.name(in: declaration))
        write.broken = broken
        if keepsExpiry { write.keepExpiry() }
        if !request.conditions.isEmpty {
            write.namesVersion = request.conditions.hasIfMatch
            write.precondition = { [self, conditions = request.conditions] row in
                guard conditions.allowWrite(over: row.map(tag)) else { throw Problem.preconditionFailed }
            }
        }
        return write
    }

    /// Throws what it can tell without the stored record.
    private func writeGuard(for request: Request, _ caller: Caller, _ rights: Rights) throws(Problem) -> WriteGuard {
        var judge: WriteGuard = .init(rights: rights, rules: rules, body: request.body)
        let (action, body): (RecordWrite.Action, JSONObject) = (request.action, request.body)
        if action == .delete, rights.delete != .all { judge.withoutRecord = .noSuchRecord }
        if action == .put || action == .upsert {
            judge.outOfReach = rights.update == .nothing ? caller.refusal : declaration.noOwnRecord
            let own: [String] =
                caller.claim == nil ? [] : [declaration.owner, declaration.team?.column].compactMap { $0?.name }
            judge.kept = own.filter { body[$0] == nil || action == .put && body[$0] == .null }
            judge.kept += declaration.fields.filter { field in
                field.isRequired && body[field.name] == nil
                    && rights.protectedFields.contains { $0.column == field.column }
            }.map(\.name)
        }
        if declaration.team == nil, action.verbs.allSatisfy({ rights[$0].isConfined }),
            let named = declaration.owner.flatMap({ body[$0.name] }),
            named != caller.subject.map(JSONValue.string), named != .null || action == .patch || action == .upsert
        {
            throw .otherOwner
        }
        if let cause = causeToRead(request) {
            var refusal: Problem = caller.refusal
            refusal.detail = "\(cause) needs the right to read: \(refusal.detail)"
            guard rights.readsUpdates else { throw refusal }
            judge.needs.append((rights.read, refusal))
        }
        judge.shortensLife = action.verbs.contains(.update) && shortensLife(request)
        return judge
    }

    private func shortensLife(_ request: Request) -> Bool {
        request.ttl.flatMap(TimeToLive.init)?.length ?? .max < declaration.timeToLive?.length ?? 0
    }

    /// The part of a write whose outcome depends on stored values, and so would reveal them.
    private func causeToRead(_ request: Request) -> String? {
        if request.conditions.namesTags { return "a condition with a tag" }
        if !request.faults.isEmpty { return "keeping a value that breaks a rule" }
        guard request.action == .patch || request.action == .upsert else { return nil }
        if rules.addsWithinBounds(request.body) { return "adding to a counter with a minimum or a maximum" }
        return rules.mergesObjects(request.body) ? "merging an object into a field" : nil
    }

    /// Holds the write to the guard and to the limits. `owner`: whose quota a new record counts towards.
    private func bind(_ write: consuming WritePlan, by judge: WriteGuard, verbs: [Rights.Verb], owner: FieldValue?)
        -> Plan
    {
        write.rights = judge
        if judge.rights.limitedVerbs.contains(.create), let count = declaration.limits?.recordCount,
            let name = declaration.owner?.storedName, let owner
        {
            write.draft.quota = ((name, owner), count)
        }
        let limits: UserLimits? = judge.rights.limits(for: verbs, in: declaration)
        write.draft.maxContentBytes = limits?.recordBytes
        return Plan(write, judge.rights, limits: limits)
    }
}

extension RecordWrite.Action {
    /// `creates`: a patch makes the record if there is none.
    init(_ method: HTTPRequest.Method, creates: Bool = false) {
        self =
            switch method {
            case .post: .create
            case .put: .put
            case .patch: creates ? .upsert : .patch
            default: .delete
            }
    }

    /// What it may turn out to do.
    var verbs: [Rights.Verb] {
        switch self {
        case .create: [.create]
        case .patch, .compact: [.update]
        case .put, .sync, .upsert, .restore: [.create, .update]
        case .delete: [.delete]
        }
    }
}
