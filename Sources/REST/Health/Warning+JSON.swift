internal import ACSAPIValues
internal import ACSOperations
internal import AutoClusterSyncNode

/// One entry of `warnings` in `/health/info`.
extension Warning {
    static let schema: Schema = Schema.object(
        named: "Warning",
        [
            .required(
                "kind",
                Schema.string().noted("The manual lists the kinds. A later release may add more.").example(
                    "cannot_store")),
            .required(
                "message", Schema.string().noted("For people.").example("This node takes no writes: the disk is full.")),
        ])

    var json: JSONValue { ["kind": .string(kind), "message": .string(message)] }
}
