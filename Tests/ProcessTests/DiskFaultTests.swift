import Foundation
import Testing

/// One node of a cluster has a bad disk. It must not acknowledge writes that it cannot keep, and otherwise goes on.
@Suite("Bad disk", .serialized, .needsNamespaces)
struct DiskFaultTests {
    /// Room for the node's log up to its checkpoint, so that the load alone never fills the disk.
    private static let megabytes = 96

    @Test(
        "a node whose disk is full refuses writes, still answers reads, and recovers by itself when there is room",
        arguments: Transports.all)
    func full(transport: String) async throws {
        let disk = try TestDisk(.tmpfs, megabytes: Self.megabytes)
        let scene = try await FaultScene(3, transport: transport, disks: [0: disk])
        let pid = try scene.cluster.process(0).pid
        try await scene.underLoad {
            try await scene.pass(1)
            try await refusesWrites(scene, by: { try disk.fill() }, status: 507)
            try await scene.pass()
            try await goesOnReading(scene)
            try disk.makeRoom()
            try await takesWrites(scene)
            try await scene.pass(1)
        }
        try await scene.agrees()
        #expect(try scene.cluster.process(0).pid == pid, "not restarted")
    }

    @Test(
        "a node that cannot write refuses writes, still answers reads, and recovers: by itself, or by a restart after its disk failed",
        .needsRoot, .needsDevice("/dev/loop-control"), arguments: Transports.all)
    func readOnly(transport: String) async throws {
        let disk = try TestDisk(.ext4, megabytes: Self.megabytes)
        let scene = try await FaultScene(3, transport: transport, disks: [0: disk])
        let cluster = scene.cluster
        let pid = try cluster.process(0).pid
        let files = ["\(cluster.members[0].database)", "\(cluster.members[0].database)-wal"]
        try await scene.underLoad {
            try await scene.pass(1)
            try disk.protect(files)
            try await refusesWrites(scene, status: 503)
            try await scene.pass(FaultScene.seconds / 2)
            try await goesOnReading(scene)
            try disk.unprotect(files)
            try await takesWrites(scene)
            #expect(try cluster.process(0).pid == pid, "not restarted")

            try await abort(disk, under: cluster.process(0))
            try await refusesWrites(scene, status: 503)
            try await scene.pass(FaultScene.seconds / 2)
            try await goesOnReading(scene)
            let process = try cluster.process(0)
            process.signal(SIGTERM)
            #expect(process.waitForExit()?.wasSignal == false)
            try disk.mountAnew()
            try cluster.start(0)
            try await cluster.ready(0)
            try await takesWrites(scene)
        }
        try await scene.agrees()
    }

    @Test(
        "a node does not start on a file system that is read-only", arguments: [false, true])
    func startReadOnly(hasDatabase: Bool) async throws {
        let disk = try TestDisk(.tmpfs)
        let network = try TestNetwork(1)
        let cluster = try TestCluster(1, transport: Transports.all[0], network: network, disks: [0: disk])
        if hasDatabase {
            try await cluster.startAll()
            try await cluster[0].create("before", "x")
            try cluster.stop(0)
        }
        try disk.makeReadOnly()
        try cluster.start(0)
        #expect(try cluster.process(0).waitForExit() == NodeProcess.Exit(status: 1, wasSignal: false))
    }

    /// Linux may report success for a sync that an abort cuts short, and lose its data. So the node stands still meanwhile.
    private func abort(_ disk: TestDisk, under process: NodeProcess) async throws {
        process.signal(SIGSTOP)
        defer { process.signal(SIGCONT) }
        let threads = "/proc/\(process.pid)/task"
        try await process.eventually("all threads have stopped") {
            try FileManager.default.contentsOfDirectory(atPath: threads).allSatisfy {
                try String(contentsOfFile: "\(threads)/\($0)/stat", encoding: .utf8).contains(") T ")
            }
        }
        try disk.abort()
    }

    /// Runs `action` before each try: the node may have freed space that has to be taken again.
    private func refusesWrites(_ scene: FaultScene, by action: () throws -> Void = {}, status: Int) async throws {
        var answer: HTTPAnswer?
        try await scene.cluster.eventually("node-1 refuses writes") {
            try action()
            answer = try await scene.write(to: 0)
            return answer?.isProblem(status) == true
        }
        let reason = status == 507 ? "disk is full" : "cannot read or write its disk"
        #expect(answer?.json?["detail"]?.text?.contains(reason) == true)
    }

    private func goesOnReading(_ scene: FaultScene) async throws {
        #expect(try await scene.cluster[0].todo(LoadClient.sharedKeys[1]) != nil)
        #expect(try await scene.cluster[0].todos().count > LoadClient.sharedKeys.count / 2)
        #expect(await scene.cluster[0].isReady)
    }

    private func takesWrites(_ scene: FaultScene) async throws {
        try await scene.cluster.eventually("node-1 takes writes again") {
            try await scene.write(to: 0).status == 200
        }
    }
}
