internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSRuntime
internal import HTTPTypes
internal import HummingbirdCore

/// Slows down a user who would keep the processors busy. Fair queues cannot do that: they share the readers, while refused
/// writes, parsing and streams take their time on the event loops.
///
/// It applies on a node that declares `limits`, to JWTs without a role that a declaration names.
final class UserThrottle: Sendable {
    /// Counts as one stream until it ends.
    private final class Stream: Sendable {
        let end: @Sendable () -> Void

        init(end: @escaping @Sendable () -> Void) { self.end = end }

        deinit { end() }
    }

    private struct State {
        var loads: UserLoads = .init()
        var trustedRoles: Set<String> = []
        var declarations: [CollectionDeclaration] = []
        /// For the users that have requests.
        var queues: [String: AsyncSemaphore] = [:]
    }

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

    /// Call this for each request. Returns the caller's `sub` if the throttle applies to it.
    func user(of arguments: Arguments) -> String? {
        guard isOn.isSet else { return nil }
        return state.update { state in
            let user: String? =
                state.trustedRoles.isDisjoint(with: arguments.caller.roles) ? arguments.caller.subject : nil
            state.loads.note(user, at: now)
            return user
        }
    }

    /// Runs `body` when the user's turn has come, and charges its time. It must not wait for other nodes.
    func run<Value>(for user: String, _ arguments: Arguments, _ body: () async throws -> Value) async throws -> Value {
        let arrival: Duration = now
        let (queue, declarations): (AsyncSemaphore?, [CollectionDeclaration]) = state.update { state in
            guard state.loads.begin(user, at: arrival) else { return (nil, []) }
            if state.queues[user] == nil { state.queues[user] = AsyncSemaphore(1, maximumWaiting: 512) }
            return (state.queues[user], state.declarations)
        }
        defer {
            state.update { state in
                state.loads.end(user)
                if state.loads.loads[user]?.requestCount == 0 { state.queues[user] = nil }
            }
        }
        guard let queue else { return try await charge(user, body) }
        return try await queue.run {
            guard arguments.client.isThere(), now - arrival < Self.maximumWait else { throw Problem.throttled }
            if case let pause = state.update({ $0.loads.pause(of: user, at: now) }), pause > .zero {
                try await Task.sleep(for: pause)
            }
            guard state.update({ $0.declarations }) == declarations else { throw Problem.changedRights }
            return try await charge(user, body)
        }
    }

    /// The same for an answer with events, which counts until it ends.
    func stream(for user: String, _ arguments: Arguments, _ body: () async throws -> Response) async throws -> Response
    {
        guard state.update({ $0.loads.beginStream(user) }) else { throw Problem.tooManyStreams }
        let stream: Stream = .init { [state] in state.update { $0.loads.endStream(user) } }
        var response: Response = try await run(for: user, arguments, body)
        response.body = ResponseBody { [events = response.body] writer in
            defer { extendLifetime(stream) }
            try await events.write(writer)
        }
        return response
    }

    private func charge<Value>(_ user: String, _ body: () async throws -> Value) async throws -> Value {
        let began: Duration = now
        defer { state.update { $0.loads.charge(user, now - began, at: now) } }
        return try await body()
    }
}

extension Problem {
    fileprivate static let throttled: Problem = .init(
        status: .serviceUnavailable, detail: "this user has sent too many requests", headers: [.retryAfter: "1"])
    fileprivate static let tooManyStreams: Problem = .init(
        status: .serviceUnavailable, detail: "one user may have \(UserLoads.maximumStreamCount) streams on a node",
        headers: [.retryAfter: "1"])
}
