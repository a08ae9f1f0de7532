internal import ACSAPIValues
internal import ACSOperations
internal import AutoClusterSyncNode

/// The part of `/health/info` about scheduled backups. A node without a schedule leaves it out.
extension BackupStatus {
    static let schema: Schema = Schema.object(
        named: "ScheduledBackups",
        [
            .optional(
                "file",
                Schema.string().noted("The last good backup. Missing if there is none.")
                    .example("backups/node-1-2026-01-02T030405Z.db")),
            .optional("age", Schema.integer(0...Int64.max).noted("Its age in seconds.").example(600)),
            .optional(
                "fault",
                Schema.string().noted("What holds up the backups. Missing if nothing does.")
                    .example("the node was not synced")),
        ])

    var json: JSONValue {
        .object(ifAny: [
            "file": last.map { .string($0.path) }, "age": last.map { .integer($0.ageSeconds) },
            "fault": fault.map(JSONValue.string),
        ])
    }
}
