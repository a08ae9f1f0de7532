internal import ACSBenchmarks
internal import ACSWorkloads
internal import Foundation

/// A process with the HTTP library alone, which answers every request with the same bytes.
struct BareHandler {
    let port: UInt16
    private let fleet: Fleet
    private let process: Process

    /// Answers with the body that `node` has at `path`. `hasStore`: each request also goes through a `ThinStore`.
    init(like node: MeasuredNode, _ path: String, hasStore: Bool = false, in fleet: Fleet) throws(BenchmarkError) {
        let port = try Fleet.freePorts(1)[0]
        let body = try node.ask(HTTPRequestText.get(path)).body
        let file = "\(fleet.directory)/bare-\(UUID())"
        let arguments = ["--port", "\(port)", "--body", file] + (hasStore ? ["--database", file + ".db"] : [])
        do {
            try Data(body).write(to: URL(fileURLWithPath: file))
            process = try fleet.start(["bench", "bare-handler"] + arguments, log: "\(fleet.directory)/bare.log")
        } catch {
            throw .failed("the bare handler cannot be started: \(error)")
        }
        (self.port, self.fleet) = (port, fleet)
        try waitUntil(10, "the bare handler answers") { (try? HTTPConnection(port: port, isWaiting: true)) != nil }
    }

    func stop() { fleet.end(process) }
}
