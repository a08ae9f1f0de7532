internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSRuntime
internal import HTTPTypes

/// Slows down a user who would keep the processors busy. Fair queues cannot do that: they share the readers, while refused
/// writes, parsing and streams take their time on the event loops.
///
/// It applies on a node that declares `limits`, to JWTs without a role that a declaration names.
final class UserThrottle: Sendable {
    /// The rules, as a value without I/O.
    struct State {
        var contention = Contention()
        fileprivate var trustedRoles: Set<String> = []
        fileprivate var declarations: [CollectionDeclaration] = []
        /// A token is a millisecond of work, so a user gets a fifth of the time.
        private var work = RateLimiter(100, per: .milliseconds(500))
        /// The requests that wait or run.
        private var requests = UserCounts()
        private(set) var queues: [UserID: AsyncSemaphore] = [:]

        /// Returns the queue in which the request has to wait, if any. Call `end` later.
        mutating func begin(_ user: UserID, at now: Duration) -> AsyncSemaphore? {
            requests[user] += 1
            // A browser sends six requests at once.
            guard contention.exists(at: now), requests[user] > 6 || pause(of: user, at: now) > .zero else { return nil }
            if queues[user] == nil { queues[user] = AsyncSemaphore(1, maximumWaiting: 512) }
            return queues[user]
        }

        func pause(of user: UserID, at now: Duration) -> Duration {
            contention.exists(at: now) ? work.pause(of: user, at: now) : .zero
        }

        /// A request costs another millisecond outside of its endpoint.
        mutating func charge(_ user: UserID, _ time: Duration, at now: Duration) {
            work.charge(1 + time / Duration.milliseconds(1), to: user, at: now)
        }

        mutating func end(_ user: UserID) {
            requests[user] -= 1
            if requests[user] == 0 { queues[user] = nil }
        }
    }

    /// See `EventSeat`.
    static let maximumStreamCount: Int = 50
    private static let maximumWait: Duration = .seconds(10)

    private let start: ContinuousClock.Instant = .now
    private let isOn: AtomicFlag = .init()
    private let state: LockedBox<State> = .init(State())

    private var now: Duration { .now - start }

    /// Takes all collections and views.
    func follow(_ all: [CollectionDeclaration]) {
        let roles: Set<String> = Set(all.flatMap { each in each.namedRoles.filter { !each.isRoleOfStrangers($0) } })
        state.update { ($0.trustedRoles, $0.declarations) = (roles, all) }
        isOn.set(all.contains { $0.limits != nil })
    }

    /// Call this for each request. Returns the user if the throttle applies to it.
    func user(of arguments: Arguments) -> UserID? {
        guard isOn.isSet else { return nil }
        return state.update { state in
            let user: UserID? =
                state.trustedRoles.isDisjoint(with: arguments.caller.roles) ? arguments.caller.user : nil
            // All other callers count as one.
            state.contention.note(user ?? 0, at: now)
            return user
        }
    }

    /// Runs `body` when the user's turn has come, and charges its time. It must not wait for other nodes.
    func run<Value>(for user: UserID, _ arguments: Arguments, _ body: () async throws -> Value) async throws -> Value {
        let arrival: Duration = now
        let (queue, declarations): (AsyncSemaphore?, [CollectionDeclaration]) = state.update {
            ($0.begin(user, at: arrival), $0.declarations)
        }
        defer { state.update { $0.end(user) } }
        guard let queue else { return try await charge(user, body) }
        return try await queue.run {
            guard arguments.client.isThere(), now - arrival < Self.maximumWait else { throw Problem.throttled }
            if case let pause = state.update({ $0.pause(of: user, at: now) }), pause > .zero {
                try await Task.sleep(for: pause)
            }
            guard state.update({ $0.declarations }) == declarations else { throw Problem.changedRights }
            return try await charge(user, body)
        }
    }

    private func charge<Value>(_ user: UserID, _ body: () async throws -> Value) async throws -> Value {
        let began: Duration = now
        defer { state.update { $0.charge(user, now - began, at: now) } }
        return try await body()
    }
}

extension Problem {
    fileprivate static let throttled: Problem = .init(
        status: .serviceUnavailable, detail: "this user has sent too many requests", headers: [.retryAfter: "1"])
}
