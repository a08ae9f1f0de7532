internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplication
internal import ACSRuntime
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

    /// A write, and what is needed to explain its failure. A class, since it is large and its answer keeps it.
    final class Plan {
        var write: RecordWrite
        let rights: Rights
        let broken: BrokenRules?
        var verdict: WriteGuard.Verdict?
        /// Whether it counts towards `limits.writes`.
        var isLimited: Bool = false

        init(write: RecordWrite, rights: Rights, broken: BrokenRules? = nil) {
            self.write = write
            self.rights = rights
            self.broken = broken
        }
    }

    func plan(_ request: Request, for caller: Caller, _ rights: Rights) throws(Problem) -> Plan {
        guard request.action.verbs.contains(where: { rights[$0] != .nothing }) else { throw caller.refusal }
        // The record may have the faulty values already. Only a reader may learn whether it has.
        let broken: BrokenRules? =
            !request.faults.isEmpty && rights.readsUpdates
            ? BrokenRules(request.faults, request.action, request.body, by: rules) : nil
        guard request.faults.isEmpty || broken != nil else { throw .invalid(RequestFaults(list: request.faults)) }
        if rights.isUnbound {
            return Plan(write: try write(request, request.body, despite: broken), rights: rights, broken: broken)
        }
        var judge: WriteGuard = try writeGuard(for: request, caller, rights)
        let creation: Creation? =
            request.action.verbs.contains(.create)
            ? Creation(request, by: caller, rights, declaration) : nil
        if let refusal = creation?.refusal, request.action == .create || rights.update == .nothing { throw refusal }
        if let creation { judge.withoutRecord = creation.refusal }
        let plan: Plan = .init(
            write: try write(request, creation?.body ?? request.body, despite: broken, keeping: judge.kept),
            rights: rights, broken: broken)
        // A create with a new id repeats none, so its owner can be a written value.
        let isFirst: Bool = request.id == nil && request.body["id"]?.recordID == nil && declaration.key.isEmpty
        // Any other create may merge into a record that this node lacks.
        if !isFirst, let creation, shortensLife(request), !rights.delete.contains(creation.ownership) {
            judge.withoutRecord = judge.withoutRecord ?? .earlierEnd
        }
        plan.verdict = judge.restrict(
            &plan.write, creating: creation?.ownership ?? Ownership(), defaults: isFirst ? [] : creation?.supplied ?? []
        )
        limit(plan, verbs: request.action.verbs, owner: rights.membership.subject)
        if plan.isLimited, plan.write.timeToLive?.length ?? 0 > declaration.timeToLive?.length ?? 0 {
            throw .longerTimeToLive
        }
        return plan
    }

    /// Binds the write of an undo by the rights to what it does.
    func plan(undoing past: PastRecord, by write: RecordWrite, _ rights: Rights) -> Plan {
        let plan: Plan = .init(write: write, rights: rights)
        guard !rights.isUnbound else { return plan }
        let ownership: Ownership = past.then.map(rights.ownership) ?? Ownership()
        let isInTeam: Bool =
            rights.create == .all || declaration.team == nil || rights.membership.teams.contains(ownership.team)
        let mayCreate: Bool =
            rights.create.contains(ownership) && isInTeam
            && (rights.create == .all || declaration.owner == nil || ownership.owner == rights.membership.subject
                || rights.delete.contains(ownership))
        var judge: WriteGuard = .init(
            rights: rights, rules: rules, outOfReach: .forbidden("the caller lacks the right to what this undo does"))
        if !mayCreate || past.then == nil { judge.withoutRecord = judge.outOfReach }
        // A version of an earlier life deletes the record, and creates it again.
        let renews: Bool = past.then != nil && past.then?.createdAtMilliseconds != past.now?.createdAtMilliseconds
        if renews { judge.needs = [(mayCreate ? rights.delete : .nothing, judge.outOfReach)] }
        judge.beginsLife = renews
        // An earlier end would be a delete, and a later one would evade the limits.
        if declaration.layout.hasExpiry, !rights.delete.contains(ownership) || rights.isLimited(in: [.update]) {
            judge.kept = [CollectionLayout.Column.expiresAt.name]
        }
        let own: [ArraySlice<UInt8>?] =
            rights.create == .all ? [] : [rights.membership.ownerName, rights.membership.teamName]
        plan.verdict = judge.restrict(&plan.write, creating: ownership, defaults: own.compactMap(\.self))
        // A record that is too full for the undo gets a new life. That keeps the protected values, which are equal.
        if !renews { (plan.write.changes, plan.write.defaults) = (write.changes, write.defaults) }
        limit(
            plan, verbs: past.then == nil ? [.delete] : renews ? [.create] : [.update],
            owner: ownership.owner == .null ? nil : ownership.owner)
        return plan
    }

    private func write(
        _ request: Request, _ body: JSONObject, despite broken: BrokenRules?, keeping kept: [String] = []
    )
        throws(Problem) -> RecordWrite
    {
        let keepsExpiry: Bool = request.ttl == TimeToLive.unchangedText
        // `rules` refuses any time to live for a collection that declares none.
        let timeToLive: TimeToLive? =
            keepsExpiry ? declaration.timeToLive ?? .never : request.ttl.flatMap(TimeToLive.init)
        var write: RecordWrite
        do {
            write = try rules.write(request.action, id: request.id, body, timeToLive: timeToLive, keeping: kept)
        } catch {
            throw Problem(error)
        }
        write.keepsExpiry = keepsExpiry
        if !request.conditions.isEmpty {
            write.condition = { [self, conditions = request.conditions] in conditions.allowWrite(over: $0.map(tag)) }
        }
        broken?.restrict(&write)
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
        if action.verbs.contains(.update), shortensLife(request) {
            judge.needs.append((rights.delete, .earlierEnd))
        }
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

    private func limit(_ plan: Plan, verbs: [Rights.Verb], owner: FieldValue?) {
        guard let limits = declaration.limits else { return }
        if plan.rights.limitedVerbs.contains(.create), let count = limits.recordCount,
            let name = declaration.owner?.storedName, let owner
        {
            plan.write.quota = ((name, owner), count)
        }
        plan.isLimited = plan.rights.isLimited(in: verbs)
        guard plan.isLimited, let most = limits.recordBytes else { return }
        plan.write.check = { [check = plan.write.check] old, new in
            let size: Int = new.contentBytes
            return size > most && size > old?.contentBytes ?? 0
                ? FieldRejection([], .recordTooLarge(most)) : check?(old, new)
        }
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

extension TimeToLive {
    fileprivate var length: Int64 { if case .milliseconds(let count) = self { count } else { .max } }
}
