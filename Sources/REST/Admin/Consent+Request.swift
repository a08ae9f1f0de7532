package import ACSAPIValues
internal import ACSOperations
package import AutoClusterSyncNode
internal import HTTPTypes

extension Consent {
    /// Reads `force` and `dry_run` of a request's body.
    init(_ body: JSONObject) {
        self.init(isForced: body.boolean("force") == true, isDryRun: body.boolean("dry_run") == true)
    }
}

extension Schema.Property {
    /// In the request of a command that can lose data.
    static let force: Schema.Property = .optional(
        "force", Schema.boolean.noted("Accept the `losses`. Otherwise they get 409.").example(false))

    /// In the answer of such a command, and in its refusal.
    static let losses: Schema.Property = .optional(
        "losses",
        Schema.array(of: .object(named: "Loss", [.required("cause", .string()), .required("message", .string())]))
            .noted("The data that the command loses, or would lose. It then needs `force`."))
}

extension JSONValue {
    /// The value of `losses`; `nil` without any.
    package static func losses(_ losses: [Loss]) -> JSONValue? {
        guard !losses.isEmpty else { return nil }
        return .array(losses.map { ["cause": .string($0.cause.rawValue), "message": .string($0.message)] })
    }
}

extension Problem {
    /// For the description of a command that can lose data.
    static let lacksConsent = Problem(
        status: .conflict, detail: "the command would lose the data that `losses` names, and needs `force`")
}
