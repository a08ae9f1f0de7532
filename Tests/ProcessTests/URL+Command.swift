import Foundation
import Testing

extension URL {
    /// Runs a command of the executable in this directory, and demands its exit status. Spaces separate the arguments.
    /// Returns both of its outputs.
    @discardableResult
    func command(_ line: String, status: Int32 = 0, sourceLocation: SourceLocation = #_sourceLocation) throws -> String
    {
        let process = try NodeProcess(line.split(separator: " ").map(String.init), in: self, log: "\(UUID()).log")
        let exit = process.waitForExit()
        try #require(
            exit == NodeProcess.Exit(status: status, wasSignal: false), "\(line): \(process.output)",
            sourceLocation: sourceLocation)
        return process.output
    }
}

extension HTTPClient {
    /// The option that leads a command to this node.
    var urlOption: String { "--url http://\(host):\(port)" }
}
