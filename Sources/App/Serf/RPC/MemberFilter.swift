/// The conditions of `serf members`. A member must meet all of them.
struct MemberFilter: Sendable {
    static let maxTagCount = 16

    private let name: Pattern?
    private let status: Pattern?
    private var tags: [String: Pattern] = [:]

    /// An empty name or status is no condition.
    init(name: String, status: String, tags: [String: String]) throws(RPCRefusal) {
        guard tags.count <= Self.maxTagCount else { throw RPCRefusal("A filter has at most \(Self.maxTagCount) tags") }
        self.name = name.isEmpty ? nil : try Pattern(name)
        self.status = status.isEmpty ? nil : try Pattern(status)
        for (key, text) in tags.sorted(by: <) { self.tags[key] = try Pattern(text) }
    }

    func accepts(_ member: RPCMember) -> Bool {
        name?.matches(member.name) != false && status?.matches(member.status) != false
            && tags.allSatisfy { $1.matches(member.tag($0)) }
    }
}
