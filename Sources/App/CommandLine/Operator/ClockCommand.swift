internal import ACSCommands
internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore
internal import ArgumentParser

/// Shows the clock and the stamps of a database file, and repairs a file whose clock was ahead.
struct ClockCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "clock", abstract: "Shows a database's timestamps, or corrects them after a wrong clock.",
        discussion: """
            Without --restamp nothing is changed: the file is only read, also while a node runs on it.

            --restamp --at TIME moves all timestamps later than TIME, and the file's clock with them, into the 24 hours after \
            TIME, in their order. TIME lies at least 24 hours back, and is best a moment before the wrong clock was \
            first written with. Stop ALL nodes, restamp ALL files of the cluster with the SAME time, and start the nodes \
            then. Equal rows stay equal. A file that is left out stays apart from the others until it is restamped with \
            that time too. So does every earlier backup: restamp it, or make a new one. A copy is left as \
            FILE.before-restamp. Set this machine's clock right first.

            A node never starts behind the time that its file has saved. --restamp also clears that time, so the next start \
            believes the machine's clock.
            """, helpNames: CommandLineNames.help)

    @Argument(help: ArgumentHelp("Database file of a node, or a backup.", valueName: "file"), completion: .file())
    var file: String

    @Option(help: ArgumentHelp("Count, or move, timestamps later than this: 2026-01-02T03:04:05Z.", valueName: "time"))
    var at: String?

    @Flag(help: "Move the timestamps that are later than --at. The node must not run.")
    var restamp = false

    func run() throws {
        let now = WallClock.milliseconds()
        guard restamp else {
            let limit = try at.map { try milliseconds($0) } ?? now + WallReading.allowedSkewMilliseconds
            let survey = try StampSurvey.read(file, laterThan: HybridTime(milliseconds: limit, counter: .max))
            return print(ClockReport(survey: survey, now: now, cut: at == nil ? nil : limit).text)
        }
        guard let at else { throw ValidationError("--restamp needs --at, the same for all files of the cluster") }
        let cut = try milliseconds(at)
        guard now - cut >= Restamping.leastAgeMilliseconds else {
            throw ValidationError(
                "--at: \(Timestamp.format(cut)) must lie at least 24 hours before now, \(Timestamp.format(now))")
        }
        let outcome = try Restamping(after: cut).run(on: file, now: now)
        print(
            """
            Restamped \(outcome.changedCount.counted("row")) of \(file); as it was before: \(outcome.copyPath)
            Before any node starts: all other files of the cluster, with --at \(Timestamp.format(cut))
            A file or an earlier backup stays apart from the cluster until it is restamped with this time
            """)
    }

    private func milliseconds(_ text: String) throws -> Int64 {
        guard let milliseconds = Timestamp.parse(text), milliseconds >= 0 else {
            throw ValidationError("--at: \(text) is no time such as 2026-01-02T03:04:05Z")
        }
        return milliseconds
    }
}

/// The text of a survey, for people.
struct ClockReport {
    let survey: StampSurvey
    let now: Int64
    /// The time against which the rows were counted; `nil`: `now` and the allowed skew.
    let cut: Int64?

    /// Several lines, without a line break at the end.
    var text: String {
        var lines = [
            "file          \(survey.path), schema version \(survey.schemaVersion)",
            "node id       \(survey.nodeID)",
            "clock bound   \(moment(survey.clockBound))",
            "saved time    \(savedTime)",
            "stream start  \(survey.streamStart)",
            "wall clock    \(Timestamp.format(now)), of this machine",
            "",
            "kind       origin                 stamps  greatest",
        ]
        for group in survey.groups {
            let count = String(group.count)
            let own = group.origin == survey.nodeID ? "*" : " "
            lines.append(
                group.kind.rawValue.padded(to: 11) + "\(group.origin)\(own) "
                    + String(repeating: " ", count: max(0, 10 - count.utf8.count)) + count + "  "
                    + moment(group.latest))
        }
        if survey.groups.contains(where: { $0.origin == survey.nodeID }) { lines.append("* this file's node") }
        let what =
            cut.map { "later than \(Timestamp.format($0)): --restamp moves these" }
            ?? "ahead of this machine's clock by more than \(WallReading.allowedSkewMilliseconds / 1_000) s"
        let verb = survey.laterCount == 1 || survey.rowCount == 1 ? "is" : "are"
        lines += ["", "\(survey.laterCount) of \(survey.rowCount.counted("row")) \(verb) stamped \(what)"]
        if survey.confirmedMilliseconds > now + WallReading.allowedSkewMilliseconds {
            lines.append("The saved time is ahead of this machine's clock: if the clock is right, --restamp clears it")
        } else if survey.laterCount > 0, cut == nil {
            lines.append("If this machine's clock is right, --restamp moves these timestamps back: see --help")
        }
        return lines.joined(separator: "\n")
    }

    private var savedTime: String {
        survey.confirmedMilliseconds > 0 ? moment(HybridTime(milliseconds: survey.confirmedMilliseconds)) : "none"
    }

    private func moment(_ time: HybridTime) -> String {
        let shown = Timestamp.format(min(time.milliseconds, Row.createdRange.upperBound))
        let lead = time.milliseconds - now
        guard lead > 0 else { return shown }
        let seconds = Duration.milliseconds(lead).formattedLead
        return shown + ", ahead by \(seconds)"
    }
}

extension Duration {
    /// Days, hours, minutes and seconds, from the first that is not zero.
    fileprivate var formattedLead: String {
        let seconds = components.seconds
        let parts = [(seconds / 86_400, "d"), (seconds / 3_600 % 24, "h"), (seconds / 60 % 60, "min")]
        let shown = parts.drop { $0.0 == 0 }.map { "\($0.0) \($0.1) " }.joined()
        return shown + "\(seconds % 60) s"
    }
}
