internal import Keys
internal import Transport

/// Finds members that have missed a change of keys.
///
/// While the ring has several keys, each member is asked until it has shown that it has the sealing key. The question
/// names that key, so a member that was down learns which key it lacks.
struct KeyWatch: Sendable {
    /// When the next round begins; `nil` during a round, and with one key.
    private(set) var deadline: EngineInstant?
    private let interval: Duration
    private var poll: KeyPoll?
    private var sealing = KeyName.clear
    /// The members that have shown `sealing`, and those that were reported to lack it.
    private var equipped: Set<String> = []
    private var reported: Set<String> = []

    init(every interval: Duration) { self.interval = interval }

    mutating func plan(for ring: Keyring, at now: EngineInstant) {
        deadline = poll == nil && ring.entries.count > 1 ? deadline ?? now + interval : nil
    }

    mutating func beginRound(_ number: UInt64, on members: [KeyMember], with ring: Keyring) {
        if ring.first.name != sealing { (sealing, equipped, reported) = (ring.first.name, [], []) }
        equipped.formIntersection(members.filter(\.isLiving).map(\.name))
        reported.formIntersection(members.map(\.name))
        let doubtful = members.indices.dropFirst().filter { !equipped.contains(members[$0].name) }
        (poll, deadline) = (KeyPoll(number, doubtful.map { ($0, .look) }, to: members, retryLimit: .zero), nil)
    }

    mutating func take(_ attempt: KeyPoll.Attempt, for call: KeyPoll.Call, at now: EngineInstant) {
        poll?.take(attempt, for: call, at: now)
    }

    /// Asks further members, and ends the round once all have an outcome.
    mutating func proceed(with ring: Keyring, at now: EngineInstant, _ out: inout [KeyEngine.Effect]) {
        poll?.ask(with: ring, at: now, &out)
        guard let outcomes = poll?.outcomes, let members = poll.take()?.members else { return }
        for (index, member) in members.enumerated() {
            switch outcomes[index] {
            case .answered(let answer) where !answer.names.contains(sealing):
                guard reported.insert(member.name).inserted else { continue }
                out.append(.node(.emit(.keys(.memberLacking(member.name, sealing)))))
            case .answered, .notUnderstood: equipped.insert(member.name)
            case .silent, .otherKey, nil: break
            }
        }
        plan(for: ring, at: now)
    }
}
