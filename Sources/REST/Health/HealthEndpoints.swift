package import ACSAPIValues
internal import ACSMembership
package import ACSOperations
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import HummingbirdCore
internal import NIOCore

extension Schema {
    static let live = object(named: "Live", [.required("live", boolean.example(.boolean(true)))])

    static let ready = object(
        named: "Ready",
        [
            .required("ready", boolean.example(.boolean(true))),
            .required("message", string().example(.string("Node is ready"))),
            .optional("cut_off", boolean.noted("Present while the node reaches no other replica.").example(true)),
            .optional("no_majority", boolean.noted("Present while it reaches no majority of them.").example(true)),
            .optional("cannot_store", boolean.noted("Present while its disk takes no writes.").example(true)),
        ])

    static let member = object(
        named: "Member",
        [
            .required("name", string().example(.string("node-1"))),
            .required("addr", string().noted("The address of its transport.").example(.string("127.0.0.1:7946"))),
            .required("status", string(values: MemberStatus.allCases.map(\.rawValue))),
            .optional(
                "http", string().noted("The URL of its REST API.").example(.string("http://127.0.0.1:8080"))),
            .optional("last_seen", string(format: "date-time").example(.string("2026-01-02T03:04:05.678Z"))),
            .optional(
                "lag",
                number.noted("The age in seconds of its oldest change that is missing on this node.")
                    .example(.number("0.000"))),
            .optional(
                "clock_offset",
                number.noted("How many seconds its wall clock is ahead of this node's time.").example(.number("-0.012"))
            ),
            .optional("rtt", number.noted("The round trip of a probe to it, in seconds.").example(.number("0.000412"))),
            .optional(
                "fingerprint",
                string().noted("Its fingerprint, as of its last heartbeat. Missing unless its link is direct.").example(
                    "00000000000000000000000000000000")
            ),
            .optional(
                "differs_since",
                string(format: "date-time").noted(
                    "Since when its heartbeats show another fingerprint than this node has. That is normal during steady writes."
                ).example("2026-01-02T03:04:05.678Z")),
            .optional("obstacle", string().noted("Why its data does not arrive.").example("the peer refuses")),
            .optional(
                "declaration",
                string().noted("A digest of the collections that it declares. Missing if it declares none.")
                    .example("3f2a9c01b7d4")),
            .optional("version", string().noted("Its release. Missing if it announces none.").example("0.8.0")),
            .optional(
                "warnings",
                array(of: Warning.schema).noted(
                    "As it last announced them. Missing if unknown: for a Serf agent, and for a member that was well and does not answer now."
                )),
        ])

    static let cutOff: Self = object(
        named: "CutOff",
        [
            .required(
                "since", string(format: "date-time").noted("The last contact.").example("2026-01-02T03:04:05.678Z")),
            .required(
                "unshared_writes",
                integer(0...Int64.max).noted("Acknowledged writes of rows that no other node is known to have.")
                    .example(3)),
            .required(
                "at_least",
                boolean.noted("There may be more: the node has had no contact since its start.").example(false)),
        ])

    /// - Parameter transport: the kind of this node's transport, for the example; `nil` for a node that stands alone.
    static func info(transport: String?) -> Self {
        let kind = string().noted("The value of `node.transport.kind`. Missing for a node that stands alone.")
        return object(
            named: "Info",
            [
                .required("node_name", string().example(.string("node-1"))),
                .required("version", string().noted("The release of the node.").example("0.8.0")),
                .required(
                    "warnings", array(of: Warning.schema).noted("All troubles of the node. Empty while it is well.")),
                .required("ready", boolean.example(.boolean(true))),
                .optional(
                    "activity",
                    string().noted("The reason why the node is not ready. Missing while it is.")
                        .example(.string(NodeReadiness.opening.message))),
                .optional(
                    "unreachable",
                    string().noted("The address that this node announces, while no other node reaches it there.")
                        .example(.string("10.0.0.5:7946"))),
                .required(
                    "synced",
                    boolean.noted("Whether a comparison has proved that the node has the cluster's data.").example(
                        .boolean(true))),
                .optional(
                    "settled",
                    boolean.noted(
                        "In a cluster: whether the node has stored the list of replicas, and writes nothing just now."
                    )
                    .example(.boolean(true))),
                .optional(
                    "waits_for",
                    array(of: string().example("the seed 10.0.0.2:7946, which does not answer"))
                        .noted("What the node needs to become synced.")),
                .optional(
                    "clock",
                    ClockStatus.schema.noted("Present while the machine's clock is off, or the time is unconfirmed.")),
                .optional("cut_off", cutOff.noted("Present while the node reaches no other replica.")),
                .optional(
                    "dial_out_only",
                    array(of: string().example("shop-1"))
                        .noted(
                            "The nodes that reach others and cannot be reached, as behind NAT. This node may be among them."
                        )),
                .required("cluster_mode", boolean.example(.boolean(true))),
                .optional("transport", transport.map { kind.example(.string($0)) } ?? kind),
                .required("member_count", integer(0...Int64.max).example(.number("1"))),
                .required("members", array(of: member).noted("All members, this node included.")),
                .optional(
                    "links", array(of: LinkStatus.schema).noted("How this node reaches the other members that run.")),
                .optional(
                    "todo_count",
                    integer(0...Int64.max).noted("Missing until the database is read.").example(.number("42"))),
                .optional(
                    "record_count",
                    integer(0...Int64.max).noted("The records of all collections, declared or not. Missing if none.")
                        .example(5)),
                .optional(
                    "collections",
                    array(of: CollectionStatus.schema).noted(
                        "The declared collections. Those that `access` closes appear only if the node has API tokens, for an admin token, or at `node.http.admin`."
                    )),
                .optional(
                    "shared_declarations",
                    boolean.noted("Present if the node follows the declarations of `apply`.").example(true)),
                .optional(
                    "waiting_edits",
                    integer(0...Int64.max).noted("About how many writes by SQL wait to be taken over. Missing if none.")
                        .example(0)),
                .optional(
                    "mistyped",
                    object(named: "Mistyped", []).noted(
                        "For each collection that has any, the number of values of another type than the declared one.")
                ),
                .optional(
                    "undeclared",
                    array(of: string()).noted("The collections that have records on this node, and no declaration.")),
                .optional(
                    "conflicts",
                    integer(0...Int64.max).noted("The conflicts that this node stores: see `GET /api/_conflicts`.")),
                .optional(
                    "set_aside",
                    array(of: string()).noted(
                        "Up to 20 tables that keep rows of other programs which the node has set aside.")),
                .optional(
                    "dropped",
                    array(of: string()).noted(
                        "The latest indexes, triggers and columns of other programs that the node has dropped since its start."
                    )),
                .optional(
                    "fingerprint",
                    string().noted(
                        "Two nodes with equal fingerprints have equal data. Missing until the database is read."
                    )
                    .example(.string("00000000000000000000000000000000"))),
                .optional(
                    "held_back",
                    integer(0...Int64.max).noted(
                        "Rows that another program has made invalid. They are not shown and not replicated."
                    ).example(0)),
                .optional(
                    "disk_fault",
                    string().noted("Why the disk takes no writes. Missing while it does.").example("the disk is full")),
                .optional("backup", BackupStatus.schema),
                .optional("collection", GCStatus.schema),
            ])
    }
}

extension Operation {
    /// Needs no token, so a supervisor can restart a node that does not answer.
    static let healthLive = Operation(
        id: "health-live", method: .get, path: "/health/live", tag: healthTag, summary: "Whether the process works",
        note:
            "Fails only if a part of the node stands still for good. A node that is slow or not ready is live: a restart would not help.",
        answer: Answer(status: .ok, note: "The process works.", schema: .live),
        errors: Standstill.allCases.map(Problem.standstill), isAlwaysServed: true, reportsHealth: true, isOpen: true)

    /// Needs no token, so a load balancer can ask whether the node is there.
    package static let healthReady = Operation(
        id: "health-ready", method: .get, path: "/health/ready", tag: healthTag, summary: "Whether the node is ready",
        note: "While the node is not ready, the answer names the reason. A node that was told to stop is not ready.",
        parameters: [
            Parameter(
                "writes", in: .query, .boolean,
                "With true, a node whose disk is full or fails is not ready either. For balancers.")
        ], answer: Answer(status: .ok, note: "The node is ready.", schema: .ready),
        errors: NodeReadiness.allCases.filter { $0 != .ready }.map { .notReady($0) } + [.cannotStore(.full)]
            + Standstill.allCases.map(Problem.standstill),
        isAlwaysServed: true, reportsHealth: true, isOpen: true)

    /// - Parameter transport: the kind of this node's transport; `nil` for a node that stands alone.
    package static func healthInfo(transport: String?) -> Self {
        var operation = Operation(
            id: "health-info", method: .get, path: "/health/info", tag: healthTag, summary: "The node and its cluster",
            answer: Answer(
                status: .ok, note: "The state of the node and its cluster.", schema: .info(transport: transport)),
            isAlwaysServed: true, reportsHealth: true)
        operation.admitsAdmin = true
        return operation
    }
}

/// Reports the health of the node, from the first moment.
package struct HealthEndpoints: Sendable {
    let readiness: @Sendable () -> NodeReadiness
    var standstill: @Sendable () -> Standstill? = { nil }
    var diskFault: @Sendable () -> DiskFault? = { nil }
    var isCutOff: @Sendable () -> Bool = { false }
    var lacksMajority: @Sendable () -> Bool = { false }
    var status: @Sendable () async -> NodeStatus
    /// The kind of this node's transport; `nil` for a node that stands alone.
    var transport: String?
    /// The status for a caller with an admin token; `nil`: the same as for others.
    var adminStatus: (@Sendable () async -> NodeStatus)?
    let rates = LockedBox(RateHistory())

    /// The bodies of `/health/info` and `/health/rates`.
    package var state: (info: JSONValue, rates: JSONValue) { get async { (await status().json, rates.value.json) } }

    var all: [Endpoint] {
        [
            Endpoint(.healthLive) { _ in
                if let part = standstill() { throw Problem.standstill(part) }
                return .json(.ok, ByteBuffer(string: #"{"live":true}"#))
            },
            Endpoint(.healthReady) { arguments in
                if let part = standstill() { throw Problem.standstill(part) }
                let readiness = readiness()
                guard readiness == .ready else { throw Problem.notReady(readiness) }
                let fault: DiskFault? = diskFault()
                if arguments.boolean("writes") == true, let fault { throw Problem.cannotStore(fault) }
                let troubles: [(kind: WarningKind, isPresent: Bool)] = [
                    (.cutOff, isCutOff()), (.noMajority, lacksMajority()), (.cannotStore, fault != nil),
                ]
                let flags: String = troubles.filter(\.isPresent).map { ",\"\($0.kind.rawValue)\":true" }.joined()
                return .json(.ok, ByteBuffer(string: #"{"ready":true,"message":"Node is ready"\#(flags)}"#))
            },
            Endpoint(.healthInfo(transport: transport)) { arguments in
                // Only an admin token has a role where nobody has access.
                let isAdmin: Bool = arguments.caller.hasRole(in: Access())
                let report: @Sendable () async -> NodeStatus = isAdmin ? adminStatus ?? status : status
                return .json(.ok, await report().json)
            },
            Endpoint(.healthRates) { _ in .json(.ok, rates.value.json) },
        ]
    }
}
