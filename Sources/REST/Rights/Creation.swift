internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes

/// The record that a caller's write makes if there is none: its owner, its team, and whether the caller may choose its id.
struct Creation {
    private static let colon: UInt8 = .init(ascii: ":")

    /// That of the request, with owner and team from the token.
    private(set) var body: JSONObject
    private(set) var ownership: Ownership = .init()
    /// Why the caller may not make the record.
    private(set) var refusal: Problem?
    /// The fields whose values the token decides, or that let the caller read the record. They become defaults.
    private(set) var supplied: [ArraySlice<UInt8>] = []
    /// The owner field, if it has to stay empty in spite of a default.
    private(set) var emptied: ArraySlice<UInt8>?
    /// Whether the caller has chosen an id that `isOfOthers`.
    private(set) var hasIDOfOthers: Bool = false
    /// Whether the body may give the record its `created_at`.
    let mayChooseTime: Bool

    init(_ request: RecordResource.Request, by caller: Caller, _ rights: Rights, _ declaration: CollectionDeclaration) {
        let (given, id): (JSONObject, String?) = (request.body, request.id)
        body = given
        mayChooseTime = !rights.create.isConfined && rights.update == .all
        if rights.create == .nothing { refusal = caller.refusal }
        // A free choice of the id would evade the quota, and with a key a free team would merge into another's record.
        let hasQuota: Bool = rights.limitedVerbs.contains(.create) && declaration.limits?.recordCount != nil
        let mayMerge: Bool =
            !declaration.key.isEmpty && rights.update != .all
            && !caller.hasRole(in: declaration.access(to: .create), besides: declaration.isRoleOfStrangers)
        func isBound(_ column: Rights.Column?) -> Bool {
            rights.create.isConfined || mayMerge && !declaration.access(to: .create).isPublic
                || (mayMerge || hasQuota) && column == declaration.owner
                || rights.protectedFields.contains { $0.column == column }
        }
        let chosen: String? = id ?? given["id"]?.recordID
        if let column = declaration.team?.column {
            setTeam(column, isBound: isBound(column), among: rights.membership.teams)
        }
        if let column = declaration.owner {
            let (named, own): (FieldValue?, FieldValue?) = (value(of: column), rights.membership.subject)
            let isOwn: Bool = isBound(column) || !rights.choosesOwner(in: .create)
            if request.action == .upsert, given[column.name] == .null, own != nil || !isOwn {
                if isOwn { refusal = refusal ?? .otherOwner }
            } else if isOwn {
                let isNeeded: Bool =
                    rights.create.isConfined || declaration.fields.contains { $0.column == column && $0.isRequired }
                if named != nil && named != own { refusal = refusal ?? .otherOwner }
                if own == nil, isNeeded { refusal = refusal ?? .noSubject }
                if let own { supply(own, as: column) } else { emptied = column.storedName }
            } else if named == nil, let own, !Self.mayBeAnothers(chosen, than: own, declaration) {
                supply(own, as: column)
            }
            ownership.owner = value(of: column) ?? .null
        }
        // The create may merge into a record that this node lacks, and that the caller may not read.
        let comesIntoReach: Bool = rights.read.isConfined && rights.read.contains(ownership)
        if comesIntoReach, !rights.create.isConfined {
            supplied += [declaration.owner, declaration.team?.column].compactMap { $0?.storedName }
        }
        guard let chosen, refusal == nil else { return }
        hasIDOfOthers = isOfOthers(chosen, declaration)
        let isUser: Bool = declaration.owner != nil && !rights.choosesOwner(in: .create)
        // Of two users' creates, the later one gives the owner. That must show it no values of the earlier one.
        let mayReveal: Bool = isUser && rights.membership.subject != nil && rights.read != .all
        if rights.update != .all || isBound(declaration.owner) || isBound(declaration.team?.column) || mayReveal {
            refusal = refusal(of: chosen, isInPath: id != nil, rights, declaration)
        } else if comesIntoReach, hasIDOfOthers {
            refusal = .foreignID
        } else if isUser, Self.mayBeAnothers(chosen, than: rights.membership.subject, declaration) {
            refusal = .idOfOtherUser
        }
    }

    /// Whether a record of another owner or team may have this id on another node. It may lack a written owner or team.
    private func isOfOthers(_ id: String, _ declaration: CollectionDeclaration) -> Bool {
        let start: [UInt8] = idStart(declaration)
        return declaration.key.isEmpty && (start.isEmpty || !id.utf8.starts(with: start))
    }

    private func value(of column: Rights.Column) -> FieldValue? {
        body.string(column.name).map { FieldValue(.string($0)) }
    }

    private mutating func supply(_ value: FieldValue, as column: Rights.Column) {
        supplied.append(column.storedName)
        guard self.value(of: column) == nil else { return }
        body.members.removeAll { $0.name == column.name }
        body.append(column.name, column.content(of: value).json)
    }

    private mutating func setTeam(_ column: Rights.Column, isBound: Bool, among teams: [FieldValue]) {
        ownership.team = value(of: column) ?? (isBound && teams.count == 1 ? teams[0] : .null)
        guard isBound else { return }
        if teams.contains(ownership.team) {
            supply(ownership.team, as: column)
        } else if ownership.team == .null, teams.count > 1 {
            refusal = refusal ?? .invalid("expected one of the JWT's teams, since it has several", at: column.name)
        } else {
            refusal = refusal ?? .foreignTeam
        }
    }

    /// Whether another user may have created this id on another node. Of two owners from tokens, the later one would win.
    private static func mayBeAnothers(_ id: String?, than subject: FieldValue?, _ declaration: CollectionDeclaration)
        -> Bool
    {
        guard let id, id.utf8.contains(colon) else { return false }
        if let subject, id.utf8.starts(with: subject.bytes + [colon]) { return false }
        return declaration.key.isEmpty
            && declaration.access(to: .create).roles.contains(where: declaration.isRoleOfStrangers)
    }

    /// Two creates of one id merge. So a caller chooses only such ids whose records it may update, on whichever node.
    private func refusal(of id: String, isInPath: Bool, _ rights: Rights, _ declaration: CollectionDeclaration)
        -> Problem?
    {
        let expectation: String
        if !declaration.key.isEmpty {
            guard id != declaration.derivedID(of: body) else { return nil }
            expectation = RecordRules.derivedIDExpectation
        } else if rights.update.contains(ownership) {
            let start: [UInt8] = idStart(declaration)
            let name: Substring.UTF8View = id.utf8.dropFirst(start.count)
            if id.utf8.starts(with: start), !name.isEmpty, !name.contains(Self.colon) { return nil }
            expectation = "expected \(declaration.idRule), or no id"
        } else {
            expectation = "expected no id, since the caller may not update the record"
        }
        guard isInPath else { return .invalid(expectation, at: "id", body["id"]) }
        return rights.update == .nothing ? .chosenID : declaration.noOwnRecord
    }

    /// Only the owner may have colons, so no id fits two pairs of owner and team.
    private func idStart(_ declaration: CollectionDeclaration) -> [UInt8] {
        var start: [UInt8] = declaration.owner == nil ? [] : Array(ownership.owner.bytes) + [Self.colon]
        guard declaration.team != nil else { return start }
        for byte in ownership.team.bytes {
            start += byte == Self.colon ? Array("%3A".utf8) : byte == UInt8(ascii: "%") ? Array("%25".utf8) : [byte]
        }
        return start + [Self.colon]
    }
}

extension CollectionDeclaration {
    fileprivate var idRule: String {
        guard key.isEmpty else { return "derived from its unique key, so create it by POST" }
        guard team != nil else { return "SUB:NAME, with the sub of the JWT and no colon in NAME" }
        return (owner == nil ? "TEAM:NAME, with" : "SUB:TEAM:NAME, with the sub of the JWT,")
            + " the record's team and no colon in NAME"
    }

    /// The same for a missing record and for one that is out of reach.
    var noOwnRecord: Problem {
        Problem(
            status: .notFound,
            detail: "record not found; the id of \(team == nil ? "an owner" : "a member")'s new record is \(idRule)")
    }
}
