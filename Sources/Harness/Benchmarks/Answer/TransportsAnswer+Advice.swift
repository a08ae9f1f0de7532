internal import ACSReports
internal import ACSRuntime

extension TransportsAnswer {
    /// The measures in which some transports lead, in words.
    private typealias Strengths = [(transports: [String], measures: [String])]

    var advice: [String] {
        switch network {
        case .loopback: loopbackAdvice
        case .emulated(let plan): advice(on: plan)
        case .hosts(_, let faults): advice(faults: faults)
        }
    }

    /// Two paragraphs. Real nodes decide the first; the second is about the transports alone.
    private var loopbackAdvice: [String] {
        guard transports.count > 1 else {
            let (write, burst) = (figures(.writeP50).first?.grouped ?? "-", figures(.burst).first?.grouped ?? "-")
            return [
                "Only \(transports.listed()) was measured, so there is nothing to compare.",
                "A write is on three nodes after \(write) ms (p50), and a burst reaches \(burst) creates/s.",
            ]
        }
        return [
            adviceFromNodes(by: [.writeP50: "write latency", .burst: "bursts"], place: "On real nodes"),
            adviceFromMessages,
        ]
    }

    /// What speaks for the built-in transports, whatever the run shows; `nil` unless both were measured.
    var otherReasons: String? {
        if case .hosts(_, let faults) = network, faults.contains(where: { $0 != nil }) { return nil }
        guard transports.contains("udp"), transports.contains("zmq") else { return nil }
        return "Take zmq if UDP is blocked or other programs subscribe. Take udp for Serf agents or above 100 nodes."
    }

    /// The choice that follows from these measures. `place` begins the sentence.
    func adviceFromNodes(by measures: KeyValuePairs<Measure, String>, place: String) -> String {
        let leads = measures.compactMap { self[$0.key]?.lead }
        let strengths = strengths(in: measures)
        guard leads.contains(where: \.isLarge), let first = strengths.first else {
            let choice = transports.contains(standard) ? "keep \(standard), the default" : "take any of them"
            if leads.contains(.unclear) {
                return
                    "The rounds \(place.lowercased()) disagree too much to show a winner, so \(choice), or measure again."
            }
            guard !strengths.isEmpty else {
                return "\(place) the transports are about equally fast, so \(choice)."
            }
            return "\(place) the transports are close, so \(choice). By a small margin, \(words(strengths))."
        }
        guard strengths.count == 1 else {
            let choices = strengths.map { "\($0.transports.listed("or")) for \($0.measures.listed())" }
            return "\(place) it depends on your load: take \(choices.joined(separator: ", or "))."
        }
        return
            "For speed take \(first.transports.listed("or")), which leads \(place.lowercased()) in \(first.measures.listed())."
    }

    private var adviceFromMessages: String {
        let strengths = strengths(in: [.throughput: "throughput", .roundTrip: "round trips", .bulk: "bulk transfer"])
        let leaders: String = strengths.isEmpty ? "no transport leads clearly" : words(strengths)
        let sentence: String = "Without HTTP and database, \(leaders)."
        guard let messages = figures(.throughput).min(), let creates = figures(.burst).max(), creates > 0,
            messages >= 2 * creates
        else { return sentence }
        let headroom: String = (messages / creates).fixed(0)
        return "\(sentence) Even the slowest carries \(headroom) messages while the nodes store one write."
    }

    /// `a leads in bursts (2.0x), b in round trips (1.5x)`.
    private func words(_ strengths: Strengths) -> String {
        strengths.enumerated().map { index, strength in
            let verb = index > 0 ? "" : strength.transports.count > 1 ? " lead" : " leads"
            return "\(strength.transports.listed())\(verb) in \(strength.measures.listed())"
        }.joined(separator: ", ")
    }

    private func figures(_ measure: Measure) -> [Double] { self[measure]?.figures.compactMap(\.self) ?? [] }

    private func strengths(in measures: KeyValuePairs<Measure, String>) -> Strengths {
        var strengths: Strengths = []
        for (measure, words) in measures {
            guard case .ahead(let best, let factor) = self[measure]?.lead else { continue }
            let (names, text) = (best.sorted().map { transports[$0] }, "\(words) (\(factor.asFactor))")
            if let index = strengths.firstIndex(where: { $0.transports == names }) {
                strengths[index].measures.append(text)
            } else {
                strengths.append((names, [text]))
            }
        }
        return strengths
    }
}
