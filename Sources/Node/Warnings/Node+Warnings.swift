internal import ACSAPIValues
internal import ACSMembership
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSRuntime
package import ACSStore
internal import Transport

/// The one list of a node's warnings.
extension Node {
    /// A node keeps restarting from this many crashes within an hour.
    private static let notableCrashCount: Int = 3
    private static let hourMilliseconds: Int64 = 3_600_000
    private static let maxFaultLength: Int = 1_000
    private static let historyPause: Duration = .seconds(5)

    /// Each look at the warnings calls `read`, which must not block.
    package func watchProgram(_ read: @escaping @Sendable () -> ProgramState?) { programState.value = read }

    /// In the order of `WarningKind`, with at most `Warning.maxCount` of one kind. Read from memory.
    ///
    /// - Parameters:
    ///   - showsFaults: whether the reader may see the names of roles, and paths and excerpts of the node's files.
    ///   - collections: those of `collectionFigures` that the reader may see.
    package func warnings(showsFaults: Bool, collections: [CollectionFigures]) async -> [Warning] {
        let (isLocal, digest): (Bool, String?) = (configuration.cluster?.profile == .lan, declarations.digest)
        let seen: PeerWarnings? = await look { PeerWarnings($0, at: $1, isLocal: isLocal, digest: digest) }
        let peers: PeerWarnings = seen ?? PeerWarnings(alone: standsAlone ? figures : nil)
        var all: [Warning] = ownWarnings(showsFaults: showsFaults) + peers.all
        if !peers.isCopy {
            all += await isolationWarnings
            all += await declarationWarnings(differing: peers.differing)
        }
        all += dataWarnings(isDeclaredAlike: peers.differing.isEmpty && peers.areAllPresent)
        all += collections.flatMap(Self.warnings(of:))
        let byKind: [String: [Warning]] = Dictionary(grouping: all, by: \.kind)
        return WarningKind.allCases.flatMap { (byKind[$0.rawValue] ?? []).prefix(Warning.maxCount) }
    }

    /// Those that a member announces, except for `notSynced` and `copy`, which the core knows. It asks once a second.
    var announcedKinds: Set<WarningKind> {
        let kinds: [WarningKind] = ownWarnings(showsFaults: false).compactMap { WarningKind(rawValue: $0.kind) }
        return Set(kinds + (hasShortHistory.value ? [.historyCutShort] : []))
    }

    /// Keeps `hasShortHistory` current, also while nobody asks for the figures. An idle node that is well reads nothing.
    func watchHistories(in store: Store) async {
        var seen: TreeSummary?
        while await SecondTick.next(after: Self.historyPause) {
            let summary: TreeSummary = store.summary
            guard isServing, summary != seen || hasShortHistory.value else { continue }
            seen = summary
            hasShortHistory.value = await survey.hasShortHistory(
                among: declarations.collections.map(\.layout), in: store)
        }
    }

    private func ownWarnings(showsFaults: Bool) -> [Warning] {
        let program: ProgramState? = programState.value()
        let found: [Warning?] = [
            store?.diskFault.map { Warning(.cannotStore, "This node takes no writes: \($0.description)") },
            diskSpaceWarning, restartWarning, ownLaggard.map(Self.warning(ofOwn:)),
            keptDeclarations.map {
                Warning(
                    .keptDeclarations,
                    showsFaults ? $0 : "This node has not taken changes of its declarations that would lose data")
            },
            program.flatMap { roleWarning(having: $0.rolesWithTokens, showsNames: showsFaults) },
            backupStatus?.fault.map { Warning(.backup, "Backups are held up: \($0)") },
            program.flatMap { Self.reloadWarning($0.reloadFaults, showsFaults: showsFaults) },
            program?.certificateWarning(at: clock.milliseconds), program?.loginKeysWarning,
        ]
        let addresses: [Warning] = addressWaits.missing.map { Warning(.address, waitingFor: "\($0)") }
        return found.compactMap { $0 } + addresses + (ClockStatus(of: self)?.warnings ?? []) + rowWarnings
    }

    // MARK: - The machine and the program

    private var diskSpaceWarning: Warning? {
        guard let space = store?.diskSpace, space.level != .ample else { return nil }
        return Warning(.diskSpace, waitingFor: "more disk space: only \(space.freeBytes >> 20) MiB are left")
    }

    private var restartWarning: Warning? {
        // A crash is noted before the node knows its time. The machine's clock may have been set back since.
        let now: Int64 = clock.machineMilliseconds
        let recent: ClosedRange<Int64> = (now - Self.hourMilliseconds)...(now + Self.hourMilliseconds)
        let count: Int = (store?.crashTimes ?? []).count { recent.contains($0) }
        guard count >= Self.notableCrashCount else { return nil }
        return Warning(.restarts, "This node keeps restarting, after \(count) crashes or kills within an hour")
    }

    private static func reloadWarning(_ faults: [String], showsFaults: Bool) -> Warning? {
        guard !faults.isEmpty else { return nil }
        let whole: String = faults.joined(separator: "\n").split(separator: "\n").joined(separator: "; ")
        let short: String = whole.count > maxFaultLength ? "\(whole.prefix(maxFaultLength))…" : whole
        let reason: String = showsFaults ? short : "the log has the cause"
        let need: String = "for a good reload, since the last one failed: \(reason)"
        return Warning(.reload, "This node keeps what it could not reload as it was, and waits \(need)")
    }

    private func roleWarning(having roles: Set<String>, showsNames: Bool) -> Warning? {
        // A JWT may then bring any role.
        guard configuration.http.jwt?.rolesClaim == nil else { return nil }
        let (served, hasJWT): (Declarations, Bool) = (declarations, configuration.http.jwt != nil)
        let missing: [String] = (served.collections + served.views).flatMap { each in
            each.namedRoles.filter { !roles.contains($0) && !(hasJWT && each.isRoleOfStrangers($0)) }
        }
        guard let names = Warning.list(Set(missing).sorted()) else { return nil }
        let sentence: String = "The declarations name roles that have no token on this node, and admit nobody here"
        return Warning(.roleWithoutTokens, showsNames ? "\(sentence): \(names)" : sentence)
    }

    // MARK: - Other nodes

    private var isolationWarnings: [Warning] {
        get async {
            let isolation: Isolation = await isolation
            let callers: [String] = isolation.dialOutOnly.map {
                $0 == configuration.nodeName ? "\($0) (this node)" : $0
            }
            let found: [Warning?] = [
                isolation.isCutOff ? Self.cutOffWarning(isolation) : nil,
                unreachableAddress.map { Warning(.unreachable, "No other node reaches this node at \($0)") },
                Warning.list(callers).map {
                    Warning(.dialOutOnly, "These nodes can only dial out: \($0). \(Isolation.dialOutRemedy)")
                },
            ]
            return found.compactMap { $0 }
        }
    }

    private static func cutOffWarning(_ isolation: Isolation) -> Warning {
        let isBound: Bool = !isolation.isCountComplete
        let writes: String = (isBound ? "at least " : "") + Warning.count(isolation.unsharedCount, "write")
        let none: String =
            isBound ? ". Writes from before its start may exist only here" : ". No write exists only here"
        let clause: String =
            isolation.unsharedCount == 0 ? none : ", with \(writes) that no other node is known to have"
        let since: String = isolation.sinceMilliseconds.dateText
        return Warning(.cutOff, "This node is cut off from all other replicas since \(since)\(clause)")
    }

    /// `differing`: see `PeerWarnings`.
    private func declarationWarnings(differing: [String]) async -> [Warning] {
        guard let shared = sharedDeclarations else {
            guard let names = Warning.list(differing) else { return [] }
            return [Warning(.otherDeclarations, "These nodes have other declarations of collections: \(names)")]
        }
        let lost: [Warning] = shared.lost.map {
            Warning(
                .lostDeclarations,
                waitingFor: "a new apply: the declarations \($0) have lost against those \(shared.origin)")
        }
        let others: [Laggard] = await laggards.filter { $0.name != configuration.nodeName }
        let groups: [String: [Laggard]] = Dictionary(grouping: others, by: \.reason)
        return lost
            + groups.sorted { $0.key < $1.key }.map { reason, replicas in
                Warning(.otherDeclarations, waitingFor: Self.confirmation(by: replicas, reason: reason))
            }
    }

    private static func warning(ofOwn laggard: Laggard) -> Warning {
        Warning(.declarations, "This node has not followed the shared declarations: \(laggard.reason)")
    }

    private static func confirmation(by laggards: [Laggard], reason: String) -> String {
        "\(Warning.list(laggards.map(\.name)) ?? "") to confirm the shared declarations: \(reason)"
    }

    // MARK: - The data

    private var rowWarnings: [Warning] {
        guard let store else { return [] }
        var found: [Warning] = store.asideTables.map {
            Warning(.setAside, "Rows of another program were set aside: check and drop the table '\($0)'")
        }
        found += findings.value.warnings(at: SecondTick.now)
        if case let count = store.waitingEditCount, count > 0 {
            let writes: String = Warning.count(count, "write")
            found.append(Warning(.waitingEdits, "This node has yet to take over and replicate about \(writes) by SQL"))
        }
        if case let count = store.rescuedCount, count > 0 {
            let rows: String = Warning.count(count, "rescued row")
            found.append(Warning(.rescued, "This node keeps \(rows) for a decision: see 'auto-cluster-sync rescued'"))
        }
        if case let count = store.spoiltCount, count > 0 {
            let rows: String = Warning.count(count, "row")
            found.append(Warning(.heldBack, "This node holds back \(rows): another program has made the data invalid"))
        }
        return found
    }

    /// `isDeclaredAlike`: all replicas run, with this node's declarations.
    private func dataWarnings(isDeclaredAlike: Bool) -> [Warning] {
        guard let store else { return [] }
        let advice: String =
            isDeclaredAlike ? "declare it, or see 'auto-cluster-sync drop'" : "other nodes may declare and use it"
        var found: [Warning] = store.undeclaredCollections.map {
            Warning(.undeclared, "This node holds a collection that is not declared: \($0); \(advice)")
        }
        found += store.mistypedCounts.filter { $1 > 0 }.sorted(by: <).map { name, count in
            Warning(
                .mistyped, "The collection \(name) has \(Warning.count(count, "value")) of another type, shown as null")
        }
        return found
    }

    private static func warnings(of collection: CollectionFigures) -> [Warning] {
        var found: [Warning] = []
        if let history = collection.history, history.isCutShort {
            let reach: String = Int64(history.seconds).ageText
            found.append(
                Warning(
                    .historyCutShort, "An undo in \(collection.name) reaches back only \(reach): raise history_size"))
        }
        if let size = collection.size, size.crowdedCount > 0 {
            let records: String = Warning.count(size.crowdedCount, "record")
            let entries: String = "\(size.mostEntryCount) of \(RecordLimits.standard.entryCount) entries"
            found.append(
                Warning(
                    .crowded,
                    "The collection \(collection.name) has \(records) with up to \(entries). Old ones go once a node has met all replicas"
                ))
        }
        return found
    }
}
