import Foundation
import Testing

/// A machine's clock may be wrong, so a node goes by the time of its `HeldClock`.
@Suite("The wall clock")
struct WallClockTests {
    /// The ways to the machine's clock. A `HeldClock` of one's own is one of them.
    private static let readings: [String] = [
        "WallClock.", "HeldClock()", "machineMilliseconds", " Date()", "(Date()", ".Date()", "Date.init()", "Date.now",
        ": Date = .now",
        "SinceNow", "time(nil)", " time(&", "CLOCK_REALTIME", "CLOCK_TAI", "gettimeofday", "timespec_get",
        "DispatchWallTime", "wallDeadline", "('now'",
    ]

    /// These measure or simulate, and are no part of a node.
    private static let tools: [String] = [
        "Benchmarks", "Commands", "Lab", "LabWorkloads", "Reports", "Simulation", "SimulationCommands", "Simulator",
        "Workloads",
    ]

    private static let readers: [String: String] = [
        "Runtime/WallClock.swift": "It makes the system call.",
        "Node/Node.swift": "It owns the node's HeldClock.",
        "Node/Driver/HeldClock.swift": "It derives the node's time.",
        "Node/Driver/NodeDriver.swift": "It hands the reading to the timekeeper of a member.",
        "Node/Driver/StandaloneTime.swift": "It hands the reading to the timekeeper of a node that stands alone.",
        "Store/StoreConfiguration.swift": "The default is for a store without a node.",
        "Store/Repair/EditTimes.swift": "Triggers run in other programs. The node corrects their times.",
        "Store/Files/FileLock.swift": "A crash is noted before the file tells the time.",
        "Store/Offline/DamagedPages.swift": "The command restore runs without a node.",
        "Node/Warnings/Node+Warnings.swift": "It compares the times of these crashes.",
        "Server/HTTPDate.swift": "No decision rests on the header Date.",
        "App/Logging/LogLine.swift": "Log lines have to match those of other programs on the machine.",
        "App/Serve/TLS/CertificateValidity.swift": "A warning about a certificate comes before the node has a time.",
        "App/Serve/HTTPCredentials.swift": "The default is for check-config, which runs without a node.",
        "REST/Access/JWTIssuer.swift": "The command token runs without a node.",
        "App/CommandLine/Operator/CheckCommand.swift": "The command runs without a node.",
        "App/CommandLine/Operator/ClockCommand.swift": "The command runs without a node.",
        "App/CommandLine/Operator/ExportCommand.swift": "The export of a file runs without a node.",
        "App/CommandLine/Status/StatusCommand.swift": "The command is a client.",
        "Import/Records/CollectionFile.swift": "The command import is a client.",
        "Import/Records/ExportedLines.swift": "The command import is a client.",
    ]

    @Test("Only the listed files read the machine's clock, and each of them does")
    func readersAreListed() throws {
        var found: Set<String> = []
        for module in Sources.modules where !Self.tools.contains(module) {
            for line in try Sources.lines(of: module) where Self.readings.contains(where: { line.code.contains($0) }) {
                #expect(Self.readers[line.file] != nil, "\(line)")
                found.insert(line.file)
            }
        }
        #expect(found.isSuperset(of: Self.readers.keys), "\(Set(Self.readers.keys).subtracting(found))")
    }

    @Test("Only a timekeeper gets the machine's clock of a moment")
    func moments() throws {
        for module in Sources.modules where !Self.tools.contains(module) && module != "Cluster" {
            for line in try Sources.lines(of: module) { #expect(!line.code.contains(".clockMilliseconds"), "\(line)") }
        }
    }
}
