internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations

extension API {
    /// The REST API of a node, without the endpoints that describe it.
    static func node(
        _ todos: TodoEndpoints<some TodoService>, health: HealthEndpoints, further: [Endpoint] = [],
        isReady: @escaping @Sendable () -> Bool
    ) -> API {
        var api = API(
            title: "auto-cluster-sync", version: BuildInfo.version,
            note:
                "Records and todos on many nodes, each with its own database. Every node accepts writes, and all end with the same "
                + "data. Errors are problem details (RFC 9457).",
            license: "MIT",
            tags: [
                API.Tag(Operation.todosTag, "The todos, the same on every node of the cluster."),
                API.Tag(Operation.healthTag, "How the node is. These operations answer from the first moment."),
            ],
            endpoints: todos.all + health.all + further)
        api.basePath = todos.basePath
        api.refusal = { isReady() ? nil : .notReady }
        api.problem = { Problem(failure: $0) }
        api.commonProblems = [.storageFailed, .notReady, .unavailable, .storageFull]
        api.browserSettings = Settings.browserSettings
        api.problemMembers = [
            .optional("todo", .todo), .optional("record", .any), .optional("index", .integer(0...Int64.max)),
            .losses, .optional(HiddenValues.member, .array(of: .string())),
        ]
        return api
    }
}

extension Operation {
    static let todosTag = "todos"
    static let healthTag = "health"
}
