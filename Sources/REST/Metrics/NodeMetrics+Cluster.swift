internal import ACSCluster
internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSStore
internal import AutoClusterSyncNode
internal import Transport

// For a node that stands alone, these metrics are zero or have no values.
extension NodeMetrics {
    static let replication: [Metric<NodeFigures>] = [
        .gauge(
            "acs_replication_ready", "1 while the node serves data, as a node that stands alone always does; else 0."
        ) {
            $0.isReady ? 1 : 0
        },
        .gauge(
            "acs_replication_synced",
            "1 while a comparison has proved that the node has the cluster's data, or if it knows of no other node; else 0."
        ) { $0.isSynced ? 1 : 0 },
        .counter(
            "acs_replication_sent_rows_total",
            "Rows that clients of this node changed and that this node handed to the transport."
        ) { $0.replication.stats.sentRows },
        .counters(
            "acs_replication_sent_changes_total", by: "way",
            "Messages with changed rows that this node sent, by broadcast or, where they are too large for it, over a direct connection. A message counts once, however many peers there are. Messages of other nodes that this node passed on are included."
        ) { [("broadcast", $0.replication.stats.sentMessages), ("exchange", $0.replication.stats.pushedMessages)] },
        .counter(
            "acs_replication_relayed_changes_total",
            "Messages of changes of other nodes that this node passed on, since their sender had not reached everyone."
        ) { $0.replication.stats.relayedMessages },
        .counter(
            "acs_replication_received_changes_total",
            "Messages of changes received by broadcast, over a direct connection or on request, duplicates included."
        ) { $0.replication.stats.receivedMessages },
        .counter(
            "acs_replication_received_rows_total", "Rows in received messages of changes, without those of duplicates."
        ) { $0.replication.stats.receivedRows },
        .counter(
            "acs_replication_duplicate_changes_total",
            "Received messages of changes that had come before, or were this node's own."
        ) { $0.replication.stats.duplicateMessages },
        .counter(
            "acs_replication_foreign_changes_total", "Dropped messages of changes that belong to another cluster."
        ) { $0.replication.stats.foreignMessages },
        .counter(
            "acs_replication_malformed_messages_total",
            "Unreadable messages: changes, heartbeats and requests for missing changes."
        ) { $0.replication.stats.malformedMessages },
        .counter(
            "acs_replication_unknown_versions_total",
            "The part of acs_replication_malformed_messages_total in a version of the format that this node does not know."
        ) { $0.replication.stats.unknownVersions },
        .counter(
            "acs_replication_unknown_records_total",
            "Messages of changes, and comparisons begun by this node, that contained a kind of row unknown to this node. The messages are part of acs_replication_malformed_messages_total too."
        ) { $0.replication.stats.unknownRecords },
        .counter(
            "acs_replication_merged_rows_total",
            "Rows of other nodes that changed this node's data, from messages of changes and from completed comparisons."
        ) { $0.replication.stats.mergedRows },
        .counter(
            "acs_replication_ahead_rows_total",
            "The part of acs_replication_merged_rows_total with a timestamp further in the future than a right clock gives: a clock was ahead."
        ) { $0.replication.stats.aheadRows },
        .counter("acs_replication_failed_merges_total", "Messages of changes that the store failed to merge.") {
            $0.replication.stats.failedMerges
        },
        .counter("acs_replication_gaps_total", "Gaps that this node noticed in the changes of a peer.") {
            $0.replication.stats.gaps
        },
        .counter(
            "acs_replication_pulled_gaps_total",
            "The part of acs_replication_gaps_total that a request for the missing changes closed, without a comparison of hash trees."
        ) { $0.replication.stats.pulledGaps },
        .gauge("acs_replication_open_gaps", "Peers of which some changes are missing now.") {
            $0.replication.openGaps
        },
        .counter("acs_replication_sent_pulls_total", "Requests of this node for missing changes.") {
            $0.replication.stats.sentPulls
        },
        .counter("acs_replication_received_pulls_total", "Requests of peers for changes that they miss.") {
            $0.replication.stats.receivedPulls
        },
        .counter("acs_replication_answered_pulls_total", "Messages that this node sent again at a peer's request.") {
            $0.replication.stats.answeredPulls
        },
        .counter(
            "acs_replication_started_walks_total",
            "Comparisons of hash trees that this node began with a peer. The first sync is one."
        ) { $0.replication.stats.startedReconciliations },
        .counter(
            "acs_replication_productive_walks_total",
            "Comparisons begun by this node that found and repaired a difference."
        ) { $0.replication.stats.productiveReconciliations },
        .counter("acs_replication_failed_walks_total", "Comparisons begun by this node that failed or broke off.") {
            $0.replication.stats.failedReconciliations
        },
        .counter(
            "acs_replication_walk_round_trips_total",
            "Waits for a peer's answer in completed comparisons begun by this node: the rounds down the hash tree."
        ) { $0.replication.stats.reconciliationRoundTrips },
        .counter(
            "acs_replication_served_walks_total",
            "Comparisons begun by peers that this node completed, or refused because of the version or the identity."
        ) { $0.replication.stats.servedReconciliations },
        .counters(
            "acs_replication_walk_rows_total", by: "direction",
            "Rows sent and received in completed comparisons, whichever side began them."
        ) {
            [
                ("sent", $0.replication.stats.reconciledRowsSent),
                ("received", $0.replication.stats.reconciledRowsReceived),
            ]
        },
        .counters(
            "acs_replication_exchange_bytes_total", by: "direction",
            "Bytes of replication's messages over direct connections: comparisons, changes too large for a broadcast, and their answers."
        ) { [("sent", $0.replication.traffic.sentBytes), ("received", $0.replication.traffic.receivedBytes)] },
        .metric(
            "acs_replication_clock_error_seconds", .gauge,
            "How far this machine's wall clock is ahead of the node's time. If nothing shows which nodes are right, how far it is ahead of the time that differs most. 0 while nothing speaks against the clock."
        ) { [Sample([], Double($0.clock?.errorMilliseconds ?? 0) / 1_000)] },
        .gauges(
            "acs_replication_obstacles", by: "cause",
            "Peers that this node has been unable to sync with for 10 s, by cause. While there is one, this node is not synced."
        ) { figures in Obstacle.allCases.map { ($0.rawValue, figures.replication.obstacles[$0] ?? 0) } },
        .gauges(
            "acs_replication_stalled", by: "work",
            "1 while this node reaches no majority of the replicas (majority), or keeps records that expired over 15 s ago (sweep). status tells the remedy."
        ) { figures in
            Stall.Work.allCases.map { work in (work.rawValue, figures.replication.stalls.count { $0.work == work }) }
        },
        .gauge(
            "acs_replication_cut_off_start_time_seconds",
            "While this node reaches no other replica, its last contact in seconds since 1970; else 0."
        ) { $0.isolation.isCutOff ? Int($0.isolation.sinceMilliseconds / 1_000) : 0 },
        .gauge("acs_replication_unshared_writes", "Acknowledged writes of rows that no other node is known to have.") {
            $0.isolation.unsharedCount
        },
        .metric(
            "acs_replication_lag_seconds", .gauge, by: ["peer"],
            "Age of the oldest change of the peer that is missing here; 0 when none is missing, as far as the peer's heartbeats and message numbers show. After 10 s without a heartbeat (with up to 30 peers), the time since the last one. No value before the peer's first heartbeat, and for a peer that is gone."
        ) { $0.lags },
        .metric(
            "acs_replication_holdup_start_time_seconds", .gauge, by: ["peer", "id", "cause"],
            "Since when the garbage collection of tombstones has to wait for this member, in seconds since 1970. cause is down, or behind for a running member whose comparisons fail. No value for other members, or while no tombstone has outlasted its retention."
        ) { figures in
            guard let gc = figures.database?.gc, gc.tombstoneCount > 0, gc.state.hasOverdueTombstones else { return [] }
            return figures.replication.holdups.map {
                Sample(
                    [$0.replica.name, "\($0.replica.nodeID)", $0.cause.rawValue], Double($0.sinceMilliseconds) / 1_000)
            }
        },
        .counter(
            "acs_replication_fenced_rows_total",
            "Received rows that were dropped as old copies of deleted data, whose tombstones are already garbage-collected."
        ) { $0.replication.stats.fencedRows },
    ]

    static let membership: [Metric<NodeFigures>] = [
        .gauges(
            "acs_membership_members", by: "state",
            "Members by state, as this node sees them, this node included. Only members that this node has reached count. All 0 until the node looks for others."
        ) { figures in MemberStatus.allCases.map { ($0.rawValue, figures.membership.members[$0] ?? 0) } },
        .gauge("acs_membership_unconfirmed_members", "Members that this node has heard of and not reached yet.") {
            $0.membership.unconfirmedMembers
        },
        .gauge(
            "acs_membership_other_declarations",
            "Running nodes whose declarations of collections differ from this node's, in fields, rules or access. Above 0 during the rollout of a change."
        ) { $0.membership.otherDeclarations },
        .counter("acs_membership_probes_total", "Probes of members that this node had reached before.") {
            $0.membership.stats.probes
        },
        .counter(
            "acs_membership_failed_probes_total",
            "Probes without any answer: neither directly, nor through other members, nor over a stream."
        ) { $0.membership.stats.failedProbes },
        .counter(
            "acs_membership_suspicions_total",
            "Times that this node began to suspect a member, after its own probe or another member's."
        ) { $0.membership.stats.suspicions },
        .counter(
            "acs_membership_failures_total",
            "Times that this node marked a member as failed, by itself or after another member."
        ) { $0.membership.stats.failures },
        .counter(
            "acs_membership_refutations_total",
            "Times that this node contradicted a suspicion or a false report about itself."
        ) { $0.membership.stats.refutations },
        .counter("acs_membership_pauses_total", "Times that this process stood still for longer than its timers allow.")
        {
            $0.membership.stats.pauses
        },
        .counter("acs_membership_push_pulls_total", "Full exchanges of member lists with another node.") {
            $0.membership.stats.pushPulls
        },
        .counter(
            "acs_membership_malformed_messages_total",
            "Unreadable messages of membership, also over direct connections."
        ) { $0.membership.malformedMessages },
        .counter(
            "acs_membership_ignored_messages_total",
            "Readable messages of membership without a valid meaning: for another node, or about impossible members."
        ) { $0.membership.stats.ignoredMessages },
        .counter("acs_membership_relays_total", "Indirect probes that other members have asked of this node.") {
            $0.membership.stats.relays
        },
        .gauge(
            "acs_membership_local_health",
            "How much this node doubts its own network: Lifeguard's multiplier, 0 when healthy."
        ) { $0.membership.localHealth },
        .metric(
            "acs_membership_link", .gauge, by: ["peer", "state", "address"],
            "1 for each other member that runs. The state is direct, only_tcp, publisher_out_of_reach, through_others, other_transport or other_key. The address is the one to open."
        ) { figures in
            figures.membership.links.map { Sample([$0.name, $0.state.rawValue, "\($0.address)"], 1.0) }
        },
        .metric(
            "acs_membership_rtt_seconds", .gauge, by: ["peer"],
            "Round trip to a living member: the median of the last three probes that it has answered directly."
        ) { figures in
            figures.membership.roundTrips.sorted { $0.key < $1.key }.map { Sample([$0.key], $0.value / .seconds(1)) }
        },
    ]

    static let transport: [Metric<NodeFigures>] = [
        .counters(
            "acs_transport_sent_messages_total", by: "channel",
            "Messages handed to the network, except over direct connections. A broadcast counts once for each peer, and again for each repetition."
        ) { $0.byChannel(\.sent.messages) },
        .counters(
            "acs_transport_sent_bytes_total", by: "channel",
            "Bytes of the messages in acs_transport_sent_messages_total, without the transport's own."
        ) { $0.byChannel(\.sent.bytes) },
        .counters(
            "acs_transport_received_messages_total", by: "channel",
            "Messages taken from the network, except over direct connections. Repetitions count."
        ) { $0.byChannel(\.received.messages) },
        .counters(
            "acs_transport_received_bytes_total", by: "channel",
            "Bytes of the messages in acs_transport_received_messages_total, without the transport's own."
        ) { $0.byChannel(\.received.bytes) },
        .counters(
            "acs_transport_dropped_messages_total", by: "cause", "Messages dropped in either direction, by cause."
        ) { figures in DropCause.allCases.map { ($0.metricName, figures.transport.drops[$0] ?? 0) } },
        .gauges(
            "acs_transport_send_queue_messages", by: "channel",
            "Messages that wait to be handed to the network. A broadcast counts once, or once for each peer, as the transport holds it."
        ) { $0.byChannel(\.sendQueue.messages) },
        .gauges(
            "acs_transport_send_queue_bytes", by: "channel",
            "The part of the send queues' bounds that the messages in acs_transport_send_queue_messages take."
        ) { $0.byChannel(\.sendQueue.bytes) },
        .gauges(
            "acs_transport_receive_queue_messages", by: "channel",
            "Messages taken from the network that wait to be handled."
        ) { $0.byChannel(\.receiveQueue.messages) },
        .gauges(
            "acs_transport_receive_queue_bytes", by: "channel",
            "The part of the receive queue's bound that the messages in acs_transport_receive_queue_messages take: 64 bytes each besides their own."
        ) { $0.byChannel(\.receiveQueue.bytes) },
        .gauge(
            "acs_transport_open_exchanges",
            "Direct connections (exchanges) with other nodes that are open, or being opened or closed, whichever side began them."
        ) { $0.transport.openExchanges },
        .counters(
            "acs_transport_refusals_total", by: "reason", "Nodes and packets that this node turned away, by reason."
        ) { figures in Refusal.allCases.map { ($0.metricName, figures.transport.refusals[$0] ?? 0) } },
    ]
}

extension NodeFigures {
    fileprivate func byChannel(_ figure: (TransportStats.OfChannel) -> Int) -> [(String, Int)] {
        Channel.allCases.map { ($0.description, figure(transport[$0])) }
    }

    /// If membership has just forgotten the name of a peer, the label is the peer's id.
    fileprivate var lags: [Sample] {
        replication.peers.compactMap { peer in
            peer.lag.map { Sample([membership.names[peer.nodeID] ?? "\(peer.nodeID)"], max(0, $0.inSeconds)) }
        }
    }
}

extension DropCause {
    /// The value of the label: `send_queue_full`.
    var metricName: String { snakeCase(rawValue) }
}

extension Refusal {
    /// The value of the label: `other_key`.
    var metricName: String { snakeCase(description) }
}

/// `sendQueueFull` as `send_queue_full`.
private func snakeCase(_ name: String) -> String {
    name.reduce(into: "") { text, character in
        text += character.isUppercase ? "_\(character.lowercased())" : "\(character)"
    }
}
