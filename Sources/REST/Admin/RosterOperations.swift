internal import ACSAPIValues
package import ACSOperations
internal import AutoClusterSyncNode
internal import HTTPTypes

extension Schema {
    fileprivate static let eviction = closedObject(
        named: "Eviction",
        [
            .required("name", string(length: 1...128).noted("The member's `node.name`.").example("node-3")),
            .optional("force", boolean.noted("Evict the member even if it is alive.").example(false)),
        ])

    fileprivate static let roster = object(
        named: "Roster", [.required("roster", array(of: string().example("node-1")).noted("The members that remain."))])

    fileprivate static let rescuedChoice = closedObject(
        named: "RescuedChoice",
        [
            .optional("extern_ids", array(of: string(length: 1...4_096).example("unique-id-123"))),
            .optional(
                "records",
                array(of: string(length: 1...4_096).example("products/tea")).noted(
                    "Each is a collection, `/` and an id.")),
            .optional("all", boolean.noted("All rescued todos and records, not only the named ones.").example(false)),
            .optional("force", boolean.noted("A restore replaces the records that exist.").example(false)),
        ])

    fileprivate static let rescuedResult = object(
        named: "RescuedResult",
        [
            .required(
                "count", integer(0...Int64.max).noted("Todos and records that were restored, or dropped.").example(1)),
            .required("remaining", integer(0...Int64.max).noted("Rescued todos and records that are left.").example(0)),
        ])
}

extension Operation {
    /// Retires this node for good.
    package static let leave = Operation(
        id: "admin-leave", method: .post, path: "/admin/leave", tag: AdminEndpoints.tag.name,
        summary: "Leave the cluster for good",
        note: "The node stops serving, leaves the cluster, and hands its data over. Its process ends after the answer.",
        answer: Answer(status: .ok, note: "Another node has all data of this one.", schema: .roster),
        errors: NodeError.ofLeave.map { Problem($0) }, isAdmin: true)

    /// Takes a lost node out of the roster.
    package static let evict = Operation(
        id: "admin-evict", method: .post, path: "/admin/evict", tag: AdminEndpoints.tag.name, summary: "Evict a member",
        note:
            "The cluster no longer waits for the member, and no longer looks for it. If it comes back, it catches up before it serves. "
            + "Otherwise its unsent writes are lost, so use `/admin/leave` on a node that still runs.",
        body: .eviction,
        answer: Answer(status: .ok, note: "The eviction is on the disk, and spreads.", schema: .roster),
        errors: NodeError.ofEviction.map { Problem($0) } + [
            .unexpected, .storageFailed, .notReady, .unavailable, .storageFull,
        ], isAlwaysServed: true, isAdmin: true)

    /// Lists the rows that the node has set aside.
    package static let listRescued = Operation(
        id: "admin-list-rescued", method: .get, path: "/admin/rescued", tag: AdminEndpoints.tag.name,
        summary: "List the rescued todos and records",
        note:
            "This node had these when it came back after an eviction or with old data, and the cluster did not. Most of them were deleted. "
            + "Others have writes that a drop or a compaction had not seen. The line of a record has `_collection`, `id`, `created_at`, and all its fields. "
            + "One that was rescued several times has a line for each copy, the latest first.",
        answer: exportTodos.answer, errors: [.downloadRuns], isAdmin: true)

    /// Writes these rows anew.
    package static let restoreRescued = Operation(
        id: "admin-restore-rescued", method: .post, path: "/admin/rescued/restore", tag: AdminEndpoints.tag.name,
        summary: "Restore rescued todos and records",
        note:
            "Creates them again, for the whole cluster. One whose `extern_id` or id exists stays among the rescued ones. "
            + "With `force`, a record replaces the existing one. Of several copies of a record, it takes the latest.",
        body: .rescuedChoice, answer: Answer(status: .ok, note: "They are on the disk.", schema: .rescuedResult),
        isAdmin: true)

    /// Removes these rows for good.
    package static let dropRescued = Operation(
        id: "admin-drop-rescued", method: .post, path: "/admin/rescued/drop", tag: AdminEndpoints.tag.name,
        summary: "Drop rescued todos and records", body: .rescuedChoice,
        answer: Answer(status: .ok, note: "They are gone for good.", schema: .rescuedResult), isAdmin: true)
}
