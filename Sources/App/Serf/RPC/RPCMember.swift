internal import ACSMembership

/// A member as Serf's clients see it.
struct RPCMember: Sendable {
    /// The changes that an event stream reports.
    enum Event: String, Sendable, CaseIterable {
        case joined = "member-join"
        case left = "member-leave"
        case failed = "member-failed"
        case updated = "member-update"
        case reaped = "member-reap"
    }

    let status: String
    private let fields: [String: MessagePackValue]

    /// `fields` has all fields of Serf's member except `Status`. Filters read the texts in `Name` and `Tags`.
    init(status: String, fields: [String: MessagePackValue]) {
        self.status = status
        self.fields = fields
    }

    var value: MessagePackValue { .map(fields.merging(["Status": .text(status)]) { $1 }) }

    var name: String { if case .text(let name) = fields["Name"] { name } else { "" } }

    /// Empty if the member lacks the tag.
    func tag(_ key: String) -> String {
        if case .map(let tags) = fields["Tags"], case .text(let text) = tags[key] { text } else { "" }
    }
}
