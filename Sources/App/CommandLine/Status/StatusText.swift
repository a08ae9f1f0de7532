internal import ACSAPIValues
internal import ACSCommands
internal import ACSOperations
internal import ACSREST
internal import ACSRuntime
internal import AutoClusterSyncNode

/// The answer of `/health/info`, for people.
struct StatusText {
    private typealias Cell = TextTable.Cell

    /// Lag and clock offsets stand out from this many seconds.
    private static let notableSeconds = 1.0

    let info: JSONObject
    let terminal: Terminal

    var lines: [String] {
        var table = TextTable("MEMBER", "ADDRESS", "STATE", "LINK", "RTT", "LAG", "CLOCK", "FINGERPRINT")
        for member in members { table.add(row(member)) }
        let waiting = waiting.map { "  " + terminal.paint($0) }
        let head: [String] =
            [heading, ""] + table.takeLines(for: terminal) + isolation.map { terminal.paint($0, .bad) }
        let collections: [String] = CollectionsText(collections: info.objects("collections"), terminal: terminal).lines
        let notes: [String] = collections + (declarations + retention).map { terminal.paint($0, .warning) } + backup
        return head + notes + ["", waiting.isEmpty ? "Nothing waits." : terminal.paint("Waiting:", .strong)] + waiting
    }

    private var links: LinksText { LinksText(info: info) }

    /// After a restart, a node knows a member that is down only from its roster.
    private var members: [JSONObject] {
        let met = info.objects("members")
        let callers: [String] = info.strings("dial_out_only")
        let linked: [String] = links.faults.filter { $0["name"] != $0["addr"] }.map(Self.name)
        let absent = Set(info.object("collection").strings("roster") + linked).subtracting(met.map(Self.name))
        let unmet: [JSONObject] = absent.map { name in
            let state: String = callers.contains(name) ? "dials out" : links.state(of: name) == nil ? "down" : "runs"
            return JSONObject([("name", .string(name)), ("status", .string(state))])
        }
        return (met + unmet).sorted { Self.name($0) < Self.name($1) }
    }

    private var heading: String {
        let lag: Double = members.compactMap { $0.number("lag") }.max() ?? 0
        let behind: Cell? = lag < Self.notableSeconds ? nil : Cell("\(Self.time(lag)) behind", .warning)
        let faulty: Cell? = links.faults.isEmpty ? nil : Cell(links.faults.count.counted("faulty link"), .bad)
        let facts: [Cell?] = [
            info.string("activity").map { Cell("not ready: \($0)", .bad) } ?? Cell("ready", .good),
            info.boolean("synced") == true ? Cell("synced", .good) : Cell("not synced", .warning),
            behind, faulty,
            info.integer("record_count").map { Cell($0.counted("record")) },
            info.integer("todo_count").map { Cell($0.counted("todo")) },
        ]
        return terminal.paint(info.string("node_name") ?? "", .strong)
            + terminal.paint(info.string("transport").map { " over \($0): " } ?? ", standing alone: ")
            + facts.compactMap { $0 }.map { terminal.paint($0.text, $0.style) }.joined(separator: ", ")
    }

    private func row(_ member: JSONObject) -> [Cell] {
        let state: String? = state(of: member)
        let styles: [String?: Terminal.Style] = ["alive": .good, "suspect": .warning, "failed": .bad, "down": .bad]
        let link: String? = links.state(of: Self.name(member))
        let linkCell = Cell(link, link == nil || link == "direct" ? .plain : .bad)
        let times = ["rtt", "lag", "clock_offset"].map(member.number).map { seconds in
            Cell(seconds.map(Self.time), abs(seconds ?? 0) < Self.notableSeconds ? .plain : .warning)
        }
        return [
            Cell(Self.name(member)), Cell(member.string("addr").flatMap { $0.isEmpty ? nil : $0 }),
            Cell(state, styles[state] ?? .faint), linkCell,
        ] + times + [fingerprint(member)]
    }

    /// Membership calls every member `left` that has said farewell. One that is still a replica has only stopped.
    private func state(of member: JSONObject) -> String? {
        let isReplica: Bool = info.object("collection").strings("roster").contains(Self.name(member))
        return member.string("status") == "left" && isReplica ? "stopped" : member.string("status")
    }

    private func fingerprint(_ member: JSONObject) -> Cell {
        guard let whole = member.string("fingerprint") else { return Cell(nil) }
        let short = whole.prefix(8)
        if member["name"] == info["node_name"] { return Cell("\(short) this node", .good) }
        if whole == info.string("fingerprint") { return Cell("\(short) equal", .good) }
        guard let since = member.string("differs_since") else { return Cell("\(short) awaits a heartbeat", .faint) }
        return Cell("\(short) differs since \(Self.date(since))", .warning)
    }

    private var isolation: [String] {
        var lines: [String] = links.advice
        let cutOff: JSONObject = info.object("cut_off")
        if let since = cutOff.string("since"), let count = cutOff.integer("unshared_writes") {
            let isBound: Bool = cutOff.boolean("at_least") == true
            let writes: String = (isBound ? "at least " : "") + count.counted("write")
            let clause: String = isBound && count == 0 ? "" : ", with \(writes) that no other node is known to have"
            lines.append("Cut off from all other replicas since \(Self.date(since))\(clause).")
        }
        let names: [String] = info.strings("dial_out_only").map {
            $0 == info.string("node_name") ? "\($0) (this node)" : $0
        }
        if !names.isEmpty {
            lines += ["Can only dial out: \(names.joined(separator: ", ")).", Isolation.dialOutRemedy + "."]
        }
        return lines.isEmpty ? [] : [""] + lines
    }

    /// What differs from this node's declarations of collections: other nodes, stored values, and tables.
    private var declarations: [String] {
        let own = members.first { $0["name"] == info["node_name"] }?["declaration"]
        // Serf agents have no fingerprint or lag, and neither have members that are down.
        let replicas: [JSONObject] = members.filter { $0["fingerprint"] != nil || $0["lag"] != nil }
        let others = replicas.filter { $0["declaration"] != own }.map(Self.name)
        let mistyped = info.object("mistyped")
        let lines =
            (others.isEmpty ? [] : ["Other declarations of collections: \(others.joined(separator: ", "))"])
            + mistyped.pairs.map { name, _ in
                "\(name): \((mistyped.integer(name) ?? 0).counted("value")) of another type, shown as null"
            }
        // A replica that is down may have got other declarations since this node has met it.
        let running: Set<String> = Set(replicas.filter { $0.string("status") == "alive" }.map(Self.name))
        let areAllEqual: Bool = others.isEmpty && running.isSuperset(of: info.object("collection").strings("roster"))
        let advice: String =
            areAllEqual ? "declare it, or see 'auto-cluster-sync drop'" : "other nodes may declare and use it"
        let outside: [String] =
            info.strings("undeclared").map { "Held, but not declared: \($0); \(advice)" }
            + info.strings("set_aside").map {
                "Rows of another program were set aside: check and drop the table '\($0)'"
            }
            + info.strings("dropped").map { "Dropped, since the node could not write with it: \($0)" }
        return (lines + outside).isEmpty ? [] : [""] + lines + outside
    }

    private var retention: [String] {
        info.object("collection").string("warning").map { ["", "Check the configuration: \($0)"] } ?? []
    }

    private var backup: [String] {
        guard info["backup"] != nil else { return [] }
        let backup: JSONObject = info.object("backup")
        let last: String? = backup.number("age").map {
            "Last good backup: \((Int64(exactly: $0) ?? 0).ageText) ago, \(backup.string("file") ?? "")"
        }
        let fault: [String] = backup.string("fault").map { [terminal.paint("Backups are held up: \($0)", .bad)] } ?? []
        return ["", terminal.paint(last ?? "No good backup yet.", last == nil ? .warning : .plain)] + fault
    }

    private var waiting: [String] {
        var lines = info.string("disk_fault").map { ["all writes, for the disk: \($0)"] } ?? []
        lines += info.strings("waits_for").map { "the sync of this node, for \($0)" } + info.strings("stalls")
        for member in members {
            guard let lag = member.number("lag"), lag >= Self.notableSeconds else { continue }
            let cause = member.string("obstacle").map { ": \($0)" } ?? ""
            lines.append("changes of \(Self.name(member)), for \(Self.time(lag))\(cause)")
        }
        if let count = info.integer("waiting_edits"), count > 0 {
            lines.append("about \(count.counted("write")) by SQL, to be taken over and replicated")
        }
        let gc = info.object("collection")
        // Nodes up to 0.5.0 have no retention, and do not tell.
        let isOverdue: Bool = gc.boolean("overdue") ?? true
        let counts = [
            (info.integer("held_back"), "held-back row", "for a repair: another program has made the data invalid"),
            (
                gc.integer("rescued"), "rescued row",
                "for a decision: see 'auto-cluster-sync rescued'"
            ),
            (isOverdue ? gc.integer("tombstones") : nil, "tombstone", "for the next garbage collection"),
        ]
        for case (let count?, let noun, let purpose) in counts where count > 0 {
            lines.append("\(count.counted(noun)), \(purpose)")
        }
        guard isOverdue else { return lines }
        for holdup in gc.objects("held_up_by") {
            let (cause, since) = (holdup.string("cause") ?? "", Self.date(holdup.string("since") ?? ""))
            lines.append("the garbage collection of tombstones, for \(Self.name(holdup)): \(cause) since \(since)")
        }
        if gc.objects("held_up_by").contains(where: { $0.string("cause") == "down" }) {
            lines.append(
                "freeing the disk space of deleted and expired records, until all members run at the same time")
        }
        return lines
    }

    /// A timestamp of the API without its milliseconds.
    static func date(_ timestamp: String) -> String { timestamp.prefix { $0 != "." && $0 != "Z" } + "Z" }

    private static func name(_ object: JSONObject) -> String { object.string("name") ?? "" }

    private static func time(_ seconds: Double) -> String {
        let units: [(seconds: Double, name: String)] = [(86_400, "d"), (3_600, "h")]
        if let unit = units.first(where: { abs(seconds) >= 2 * $0.seconds }) {
            return (seconds / unit.seconds).fixed(1) + unit.name
        }
        return abs(seconds) < 1 ? "\((seconds * 1_000).fixed(1))ms" : "\(seconds.fixed(1))s"
    }
}
