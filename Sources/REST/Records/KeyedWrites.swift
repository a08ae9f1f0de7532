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

/// Carries out the writes of `KeyedRequest`s, and bounds the receipts that one user can leave.
final class KeyedWrites: Sendable {
    /// The receipts of one user in a day. One for a large batch counts as several.
    static let maximumDailyCount: Int = 100_000

    /// The records, or their KiB, that a user over a limit gets replayed in a minute.
    private static let lateReplayCount: Int = 4_096

    private let node: Node
    private let lateReplays = LockedBox(RateLimiter(lateReplayCount, per: .seconds(60)))
    private let start: ContinuousClock.Instant = .now
    private let allowance = LockedBox(
        RateLimiter(maximumDailyCount, per: .seconds(86_400)))

    init(_ node: Node) { self.node = node }

    /// Carries out the request, or answers as its first execution did.
    ///
    /// - Parameters:
    ///   - concerns: those of the request. If it has none, they become those of its collections.
    ///   - plan: returns the writes, or throws their refusal.
    ///   - repeated: makes the answer of a repeat.
    func answer(
        _ request: KeyedRequest, _ arguments: Arguments, concerns: inout [WriteConcern],
        plan: () async throws -> Consistency.Transaction, repeated: ([Replay]) throws -> Response
    ) async throws -> Unconfirmed<Response> {
        var written: Unconfirmed<[RecordOutcome]>
        do {
            let work: Consistency.Transaction = try await plan()
            if concerns.isEmpty { concerns = work.concerns }
            written = try await write(work, with: request.key, arguments, concerns)
            if !written.isReplay { return try written.map { request.marking(try work.answer($0), isReplay: false) } }
        } catch {
            guard let known = await replay(of: request.key, despite: error, arguments) else { throw error }
            written = known
        }
        return try written.map { outcomes in
            let replays: [Replay] = outcomes.replays
            if concerns.isEmpty {
                let names: Set<String> = Set(replays.map(\.key.collection))
                concerns = node.declarations.collections.filter { names.contains($0.name) }.compactMap(\.writeConcern)
            }
            return request.marking(try repeated(replays), isReplay: true)
        }
    }

    private func write(
        _ work: Consistency.Transaction, with key: IdempotencyKey, _ arguments: Arguments, _ concerns: [WriteConcern]
    ) async throws -> Unconfirmed<[RecordOutcome]> {
        var unused: Int = try take(for: work, arguments)
        defer { try? take(-unused, arguments) }
        let written: Unconfirmed<[RecordOutcome]> = try await node.write(
            work.writes, work.mode, key: work.mode == .atomic ? key : nil, expecting: concerns,
            for: arguments.caller.user)
        if work.mode == .atomic, written.isFirstSuccess { unused = 0 }
        return written
    }

    /// A full disk, a limit or a new declaration may refuse what has succeeded before. `nil`: the error stands.
    private func replay(of key: IdempotencyKey, despite error: any Error, _ arguments: Arguments) async
        -> Unconfirmed<[RecordOutcome]>?
    {
        guard let problem = error as? Problem ?? Problem(failure: error), problem.status != .serviceUnavailable else {
            return nil
        }
        return try? await node.replay(of: key, for: arguments.caller.user) { known in
            guard !known.replays.isEmpty else { return false }
            return problem.status != .tooManyRequests || admitsReplay(of: known, arguments)
        }
    }

    /// A replay sends its records to the peers again, so a user who is over a limit must not loop on one.
    private func admitsReplay(of outcomes: [RecordOutcome], _ arguments: Arguments) -> Bool {
        let size: Int = outcomes.reduce(0) { $0 + 1 + ($1.row?.bytes.count ?? 0) >> 10 }
        let user: UserID = ListCaller(arguments).id
        return lateReplays.update { $0.take(min(size, Self.lateReplayCount), for: user, at: .now - start) } == nil
    }

    /// Returns the number of receipts that it has counted.
    private func take(for work: Consistency.Transaction, _ arguments: Arguments) throws(Problem) -> Int {
        let names: Set<String> = Set(work.writes.map(\.key.collection))
        let written: [CollectionDeclaration] = node.declarations.collections.filter { names.contains($0.name) }
        guard written.contains(where: { $0.isStranger(arguments.caller) }) else { return 0 }
        let bytes: Int = work.writes.reduce(0) { (sum: Int, write: RecordWrite) -> Int in
            write.changes.operations.reduce(sum + write.key.text.utf8.count + 32) { $0 + $1.name.count + 16 }
        }
        try take(1 + bytes / 256, arguments)
        return 1 + bytes / 256
    }

    /// A negative count gives receipts back.
    private func take(_ count: Int, _ arguments: Arguments) throws(Problem) {
        guard count != 0 else { return }
        let user: UserID = ListCaller(arguments).id
        guard let wait = allowance.update({ $0.take(count, for: user, at: .now - start) }) else { return }
        throw .tooManyKeys(retryAfterSeconds: Int((wait / .seconds(1)).rounded(.up)))
    }
}

extension CollectionDeclaration {
    /// Whether the caller writes only by a role that anybody can get, or by none.
    fileprivate func isStranger(_ caller: Caller) -> Bool {
        !Verb.writes.contains { caller.hasRole(in: access(to: $0), besides: isRoleOfStrangers) }
    }
}

extension Problem {
    static func tooManyKeys(retryAfterSeconds: Int) -> Problem {
        Problem(
            status: .tooManyRequests,
            detail: "the limit for one user's writes with an Idempotency-Key is \(KeyedWrites.maximumDailyCount) a day",
            headers: [.retryAfter: String(retryAfterSeconds)])
    }
}
