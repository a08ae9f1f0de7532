internal import ACSWorkloads
internal import ACSRuntime
internal import Foundation

/// Measures real nodes of each transport on emulated networks. The process must be allowed to make namespaces.
struct LineMeasurement {
    /// The collection of the first sync.
    private static let collection: String = "copied"

    let plan: LinePlan
    let fleet: Fleet
    let progress: (String) -> Void

    /// Blocks, and moves the calling thread between namespaces. Returns the findings in the order of the transports.
    func run() throws -> [LineFindings] {
        let file: String = try plan.file ?? writeSampleFile()
        let collections: String = try declaration(of: file)
        let key: String = Data((0..<32).map { _ in UInt8.random(in: 0...255) }).base64EncodedString()
        func start(_ name: String, profile: String = "", joinerCount: Int = 0) throws -> [FarCluster] {
            try plan.transports.map { transport in
                let options = MeasuredNode.Options(
                    transport: transport, key: key, collections: collections, profile: profile)
                return try FarCluster("\(transport)-\(name)", options, joinerCount: joinerCount, plan, in: fleet)
            }
        }
        progress("the nodes start")
        let busy: [FarCluster] = try start("busy", joinerCount: plan.syncRounds)
        // Slow timers need a long count. So clusters of their own are idle during the other measurements.
        let idle: [FarCluster] = try start("idle") + start("wan", profile: "wan")
        for cluster in busy + idle { try cluster.waitUntilFormed() }
        let idleRates: LockedBox<[Double]> = LockedBox([])
        let counter: SystemThread = try SystemThread.start("idle") { [meters = idle.map(\.meter), plan] in
            Thread.sleep(forTimeInterval: min(LinePlan.settlingSeconds, plan.idleSeconds))
            let (before, stopwatch) = (meters.map { $0() }, Stopwatch())
            Thread.sleep(forTimeInterval: plan.idleSeconds)
            idleRates.value = zip(meters, before).map { ($0() - $1) / stopwatch.seconds }
        }
        var findings: [LineFindings] = busy.map { _ in LineFindings() }
        let writtenCount: Int = try measureWrites(on: busy, &findings)
        progress("the nodes get the records")
        for cluster in busy { try cluster.load(file, into: Self.collection, writtenCount: writtenCount, plan) }
        try measureSyncs(on: busy, &findings)
        progress("idle bytes")
        counter.join()
        // A node that has ended would look thrifty.
        for cluster in idle { try cluster.waitUntilFormed() }
        for index in findings.indices {
            findings[index].idleRate = idleRates.value[index]
            findings[index].wanIdleRate = idleRates.value[busy.count + index]
        }
        return findings
    }

    /// The clusters take turns after every write. Returns the number of records that each has got.
    private func measureWrites(on clusters: [FarCluster], _ findings: inout [LineFindings]) throws -> Int {
        var number: Int = 0
        for round in 0..<plan.rounds {
            progress("writes, round \(round + 1) of \(plan.rounds)")
            for samples in [\LineFindings.smallWrites, \.largeWrites, \.majorityWrites] {
                for index in findings.indices { findings[index][keyPath: samples].append([]) }
                for _ in 0..<LinePlan.writesPerRound {
                    let text: String = Self.randomText(byteCount: samples == \.largeWrites ? 4_000 : 40)
                    for index in clusters.indices.inTurn(number) {
                        findings[index][keyPath: samples][round].append(
                            samples == \.majorityWrites
                                ? try clusters[index].millisecondsUntilMajority(number, text: text)
                                : try clusters[index].millisecondsUntilVisible(number, text: text))
                    }
                    number += 1
                    // The acknowledgements of one write must not delay the next.
                    Thread.sleep(forTimeInterval: plan.roundTripSeconds / 2 + 0.02)
                }
            }
        }
        return number
    }

    private func measureSyncs(on clusters: [FarCluster], _ findings: inout [LineFindings]) throws {
        for round in 0..<plan.syncRounds {
            for index in clusters.indices.inTurn(round) {
                progress("first sync over \(plan.transports[index]), round \(round + 1) of \(plan.syncRounds)")
                let sync: (seconds: Double, byteCount: Int) = try clusters[index].firstSync(round: round)
                findings[index].syncSeconds.append(sync.seconds)
                findings[index].syncBytes.append(Double(sync.byteCount))
            }
        }
    }

    /// The value of `collections`: what `declare` proposes for the file, and the collection of the timed writes.
    private func declaration(of file: String) throws -> String {
        let (output, log) = (fleet.directory + "/declared.yaml", fleet.directory + "/declare.log")
        let process: Process = try fleet.start(
            ["declare", file, "--collection", Self.collection], log: log, output: output)
        fleet.end(process, after: 3_600)
        let text: String = try String(contentsOfFile: output, encoding: .utf8)
        guard process.terminationStatus == 0, let key = text.range(of: "collections:\n") else {
            throw BenchmarkError.node("'declare' refuses \(file)", log: KernelFile.text(of: log))
        }
        // A search index would take time from the transfer that is measured.
        let lines: [Substring] = text[key.upperBound...].split(separator: "\n").filter { !$0.hasPrefix("    search:") }
        return "\n\(FarCluster.writtenDeclaration)\(lines.joined(separator: "\n"))\n"
    }

    /// Sales with random ids and numbers, so that they compress about as real data does.
    private func writeSampleFile() throws -> String {
        let products: [String] = ["Sencha", "Assam", "Darjeeling", "Earl Grey", "Oolong", "Rooibos", "Matcha"]
        let rows: [String] = (0..<LinePlan.sampleRecordCount).map { index in
            "\(Self.randomText(byteCount: 12)),shop-\(Int.random(in: 1...40)),\(products[index % products.count]),"
                + "\(Int.random(in: 1...9)),\(Int.random(in: 100...9_999)),customer-\(Int.random(in: 1...99_999))\n"
        }
        let path: String = fleet.directory + "/sales.csv"
        try ("id,shop,product,quantity,cents,customer\n" + rows.joined())
            .write(toFile: path, atomically: false, encoding: .utf8)
        return path
    }

    private static func randomText(byteCount: Int) -> String {
        String(decoding: (0..<byteCount).map { _ in UInt8.random(in: 0x61...0x7a) }, as: UTF8.self)
    }
}
