internal import ACSAPIValues
internal import ACSCommands
internal import ACSOperations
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
        var table = TextTable("MEMBER", "ADDRESS", "STATE", "LINK", "RTT", "LAG", "CLOCK", "FINGERPRINT", "VERSION")
        for member in members { table.add(row(member)) }
        let collections: [String] = CollectionsText(collections: info.objects("collections"), terminal: terminal).lines
        return [heading, ""] + table.takeLines(for: terminal) + collections + conflicts + backup + [""] + warnings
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
        ] + times + [fingerprint(member), Cell(member.string("version"))]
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

    private var conflicts: [String] {
        guard let count = info.integer("conflicts") else { return [] }
        return ["", terminal.paint("\(count.counted("conflict")) to look at: see GET /api/_conflicts", .warning)]
    }

    private var backup: [String] {
        guard info["backup"] != nil else { return [] }
        let backup: JSONObject = info.object("backup")
        let last: String? = backup.number("age").map {
            "Last good backup: \((Int64(exactly: $0) ?? 0).ageText) ago, \(backup.string("file") ?? "")"
        }
        return ["", terminal.paint(last ?? "No good backup yet.", last == nil ? .warning : .plain)]
    }

    /// The node's own, and then those of the other members.
    private var warnings: [String] {
        let others: [JSONObject] = members.filter { $0["name"] != info["node_name"] && state(of: $0) != "left" }
        let messages: [String] = ([info] + others).flatMap { $0.objects("warnings") }.compactMap {
            $0.string("message")
        }
        let unknown: String = others.filter { $0["warnings"] == nil }.map(Self.name).joined(separator: ", ")
        let note: String = "The warnings of \(unknown) are unknown. Only nodes in reach tell theirs."
        let last: [String] = unknown.isEmpty ? [] : [terminal.paint(note, .warning)]
        guard !messages.isEmpty else { return unknown.isEmpty ? ["No warnings."] : last }
        return [terminal.paint("Warnings:", .strong)] + messages.map { "  " + terminal.paint($0, .warning) } + last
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
