internal import ACSWorkloads
internal import ACSReports
internal import ACSRuntime

/// Tables and charts of `TransportsFindings`.
struct TransportsReport: Sendable {
    let plan: TransportsPlan
    let contestants: [Contestant]
    let findings: TransportsFindings

    func report(on machine: Machine) -> BenchmarkReport {
        var report = BenchmarkReport("transports", machine: machine, settings: plan.settings)
        guard plan.detailedRounds > 0 else { return report }
        report.tables = [ratios] + roundTrips + [unicasts] + broadcasts + [processorTime, streams]
        report.charts = charts
        return report
    }

    static func size(_ bytes: Int) -> String {
        bytes >= 1_024 && bytes.isMultiple(of: 1_024) ? "\(bytes / 1_024) KiB" : "\(bytes) B"
    }

    /// Payloads that fit into a message of some transport.
    private var messagePayloads: [Int] {
        let largest = findings.messageLimits.values.max() ?? 0
        return plan.payloads.filter { $0 <= largest }
    }

    private var withStream: [Contestant] { contestants + [Contestant(kind: .stream, hasKey: false)] }

    private func point(
        _ contestant: Contestant, _ mode: FlowRequest.Mode, _ endpoints: Int, _ payload: Int
    ) -> TransportsFindings.Point {
        .init(contestant: contestant.name, mode: mode, endpoints: endpoints, payloadBytes: payload)
    }

    // MARK: Against the limits

    /// Each transport that has a limit, with that limit.
    private var pairs: [(transport: Contestant, limit: Contestant)] {
        contestants.compactMap { contestant in contestant.limit.map { (contestant, $0) } }
    }

    private var ratios: BenchmarkReport.Table {
        let payload = TransportsPlan.comparedPayloadBytes
        var table = BenchmarkReport.Table(
            "Against C, \(payload) bytes, two endpoints", subject: "",
            columns: ["messages/s", "packets/s", "C: messages/s", "messages / C", "packets / C"],
            goals: [nil, nil, nil, .more, .more],
            note: """
                The rates count the messages that the receiver took from its arrivals. One sender and one receiver run \
                in one process. C sends the same payload in a loop with the same window, and counts on a second \
                thread. For UDP it calls sendmmsg (a datagram for each message, batches of 64, unconnected sockets, \
                two threads on two cores). For ZeroMQ it calls zmq_send (one message at a time; DEALER to ROUTER for \
                send, PUB to SUB for broadcast). Transports put several messages into one packet or frame. The packets \
                are all UDP packets that the machine sent meanwhile, so no other program should send any. A broadcast \
                over UDP is repeated in a cluster this small, and counts once. The figures are medians of the rounds. \
                A ratio is taken in each round.
                """)
        for mode in FlowRequest.Mode.allCases {
            for (transport, limit) in pairs {
                let (ours, theirs) = (point(transport, mode, 2, payload), point(limit, mode, 2, payload))
                var isPackets = false
                if case .transport(let candidate) = transport.kind { isPackets = candidate.limit == .datagrams }
                table.add(
                    "\(transport.name), \(mode.rawValue)",
                    [
                        findings.median(ours, of: \.rate), isPackets ? findings.median(ours, of: \.datagramRate) : nil,
                        findings.median(theirs, of: \.rate), findings.medianRatio(ours, \.rate, over: theirs, \.rate),
                        isPackets ? findings.medianRatio(ours, \.datagramRate, over: theirs, \.rate) : nil,
                    ])
            }
        }
        return table
    }

    // MARK: Round trips

    private var roundTrips: [BenchmarkReport.Table] {
        let limits = contestants.filter { !$0.isLimit }
            .map { "\($0.name) \(findings.messageLimit(of: $0))" }.joined(separator: "; ")
        let note = """
            The time runs from send to the arrival of the answer, with one message at a time. Percentiles cover all \
            rounds. A payload above the limit of a message (bytes: \(limits)) goes over one exchange that stays open. \
            C sends one datagram each way, or a message from DEALER to ROUTER and back, or the payload each way on one \
            TCP connection. Compare exchanges with the TCP row.
            """
        let shares = [("p50", 0.5), ("p99", 0.99)]
        return shares.map { name, share in
            var table = BenchmarkReport.Table(
                "Round trip \(name), microseconds", subject: "", columns: plan.payloads.map(Self.size),
                note: share == 0.99 ? note : "")
            for contestant in withStream {
                let figures = plan.payloads.map {
                    Percentiles(joining: findings.roundTrips[contestant.name]?[$0] ?? []).at(share)
                }
                if figures.contains(where: { $0 != nil }) { table.add(contestant.name, figures, .less) }
            }
            return table
        }
    }

    // MARK: Flows

    private var unicasts: BenchmarkReport.Table {
        var table = BenchmarkReport.Table(
            "Messages a second by send, two endpoints", subject: "", columns: messagePayloads.map(Self.size),
            goals: messagePayloads.map { _ in .more },
            note: """
                The sender tries windows of 64, 512 and 4,096 messages, at most 2 MiB, for a sixth of the time each. \
                It then uses the fastest window. It rejects a window that loses more than 0.1 % if another one loses \
                less. The time runs from the first send to the last arrival. \(largestLoss) A payload above the limit \
                of a message has no figure.
                """)
        for contestant in contestants {
            table.add(
                contestant.name,
                messagePayloads.map { findings.median(point(contestant, .unicast, 2, $0), of: \.rate) })
        }
        return table
    }

    private var largestLoss: String {
        guard let (point, share) = findings.largestLoss, share > 0 else {
            return "Nothing was lost in any flow of this run."
        }
        return "The largest share lost in any flow of this run was \((share * 100).short) %, by \(point.contestant) "
            + "(\(point.mode.rawValue), \(point.endpoints) endpoints, \(Self.size(point.payloadBytes)))."
    }

    private var broadcasts: [BenchmarkReport.Table] {
        let tables = messagePayloads.compactMap { payload -> BenchmarkReport.Table? in
            var table = BenchmarkReport.Table(
                "Broadcasts a second that all peers got, \(Self.size(payload))", subject: "",
                columns: plan.endpoints.map { "\($0) endpoints" })
            for contestant in contestants {
                let figures = plan.endpoints.map {
                    findings.median(point(contestant, .broadcast, $0, payload), of: \.rate)
                }
                if figures.contains(where: { $0 != nil }) { table.add(contestant.name, figures, .more) }
            }
            return table.rows.isEmpty ? nil : table
        }
        guard var last = tables.last else { return [] }
        last.note = """
            One endpoint broadcasts to all others in the same process. The window is chosen as above, and the slowest \
            receiver opens it. A message counts once, and only if every receiver got it. C sends a datagram to each \
            receiver, or uses one PUB and a SUB for each receiver. All SUBs share one thread.
            """
        return tables.dropLast() + [last]
    }

    private var processorTime: BenchmarkReport.Table {
        var table = BenchmarkReport.Table(
            "Processor time of a message, microseconds, two endpoints", subject: "",
            columns: messagePayloads.map(Self.size),
            note: """
                The figures are the user and system time of this process during the flows above, divided by the \
                messages that arrived. They include the sender, the receiver and the kernel's work for both.
                """)
        for mode in FlowRequest.Mode.allCases {
            for contestant in contestants {
                let figures = messagePayloads.map {
                    findings.median(point(contestant, mode, 2, $0), of: \.microsecondsPerMessage)
                }
                table.add("\(contestant.name), \(mode.rawValue)", figures, .less)
            }
        }
        return table
    }

    // MARK: Exchanges

    private var streams: BenchmarkReport.Table {
        var table = BenchmarkReport.Table(
            "One exchange, messages of \(Self.size(TransportsPlan.chunkBytes)), one direction", subject: "",
            columns: ["MB/s", "processor ms/MB"], goals: [.more, .less],
            note: """
                The time runs from the first send until the last message is read. C writes and reads blocks of the \
                same size on one TCP connection, or calls zmq_send from a DEALER to a ROUTER with at most 64 messages \
                on the way.
                """)
        for contestant in withStream where findings.streams[contestant.name] != nil {
            table.add(
                contestant.name,
                [
                    findings.median(contestant.name, of: \.megabytesPerSecond),
                    findings.median(contestant.name, of: \.millisecondsPerMegabyte),
                ])
        }
        return table
    }

    // MARK: Charts

    /// The contestants without a key, each with the colour of its transport. With a key too, the lines could not be
    /// told apart.
    private var plotted: [(contestant: Contestant, kind: Int)] {
        let plain = withStream.filter { !$0.hasKey }
        let names = plain.filter { !$0.isLimit }.map(\.name)
        return plain.map { contestant in
            (contestant, names.firstIndex { $0 == contestant.transport?.name } ?? Palette.baseline)
        }
    }

    private func lines(over values: [Int], _ figure: (Contestant, Int) -> Double?) -> [LineChart.Series] {
        plotted.map { contestant, kind in
            LineChart.Series(
                name: contestant.isLimit ? "baseline, \(contestant.name)" : contestant.name,
                points: values.compactMap { x in figure(contestant, x).map { (x: Double(x), y: $0) } },
                kind: kind, isDashed: contestant.isLimit)
        }.filter { !$0.points.isEmpty }
    }

    private var charts: [Chart] {
        let roundTrip = LineChart(
            title: "Round trip p50, µs (lower is better)", horizontal: "payload, bytes",
            series: lines(over: plan.payloads) {
                Percentiles(joining: findings.roundTrips[$0.name]?[$1] ?? []).p50
            })
        let throughput = LineChart(
            title: "Throughput, messages/s", horizontal: "payload, bytes",
            series: lines(over: messagePayloads) { findings.median(point($0, .unicast, 2, $1), of: \.rate) })
        let payload = TransportsPlan.comparedPayloadBytes
        let broadcast = LineChart(
            title: "Broadcasts of \(payload) bytes, messages/s", horizontal: "endpoints",
            series: lines(over: plan.endpoints) { findings.median(point($0, .broadcast, $1, payload), of: \.rate) })
        let stream = BarChart(
            title: "Bulk transfer, MB/s",
            bars: plotted.compactMap { contestant, kind in
                findings.median(contestant.name, of: \.megabytesPerSecond).map {
                    contestant.isLimit
                        ? BarChart.Bar("baseline, \(contestant.name)", $0, kind: Palette.baseline)
                        : BarChart.Bar(contestant.name, $0, kind: kind)
                }
            })
        return [.lines(roundTrip), .lines(throughput), .lines(broadcast), .bars(stream)]
    }
}
