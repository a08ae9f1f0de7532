internal import ACSRuntime

extension TransportsAnswer {
    static let lineMethod: String = """
        Each node is a process in a network namespace of its own, with a key, and syncs every commit to the disk. A \
        relay holds each IP packet between nodes for half the round trip, and drops packets at random. It does not limit \
        the bandwidth. The client's requests are not delayed. A write creates a record with 40 or 4,000 random letters, \
        and is timed until a GET finds it on both other nodes, or with w=majority until its answer. A first sync lasts \
        from the start of an empty fourth node until it serves all records. Bytes are those of one node's link in both \
        directions, with IP headers. Other clusters are idle meanwhile. The transports take turns. A transport is better \
        if it leads by at least 5 %, and the ratios of the rounds confirm that (paired t-test, 95 % confidence).
        """

    /// Which transport to take, what an idle node costs, and on a line with loss which congestion control to try.
    func advice(on line: LinePlan) -> [String] {
        let choice: String =
            transports.count > 1
            ? adviceFromNodes(
                by: [
                    .writeP50: "small writes", .largeWriteP50: "writes of 4 kB", .majorityP50: "w=majority",
                    .firstSync: "the first sync",
                ], place: "On this network")
            : "Only \(transports.listed()) was measured, so there is nothing to compare."
        let idle: String =
            "In 30 days an idle node moves \(monthly(.idle)); with cluster.profile: wan it moves \(monthly(.wanIdle))."
        guard line.loss > 0, line.roundTripSeconds > 0, !line.congestion.hasPrefix("bbr") else {
            return [choice, idle]
        }
        return [
            choice, idle,
            "TCP with \(line.congestion) slows down at every loss. See what --congestion bbr gains in the first sync.",
        ]
    }

    /// Such as `1.20 GB over a and 3.40 GB over b`.
    private func monthly(_ measure: Measure) -> String {
        zip(transports, self[measure]?.figures ?? []).map { transport, rate in
            "\(((rate ?? 0) * 30 * 86_400 / 1e9).short) GB over \(transport)"
        }.listed()
    }
}
