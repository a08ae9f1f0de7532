internal import Foundation

/// Sends single requests to one node, and keeps the connection between them. For one thread at a time.
package final class NodeClient {
    /// The file with the node's output.
    package let logPath: String
    private let name: String
    private let port: UInt16
    private let site: Site?
    private var connection: HTTPConnection?

    /// Connects at the first request, whose thread then enters `site`. `name` and `logPath` are for errors.
    package init(_ name: String, port: UInt16, site: Site?, logPath: String) {
        self.name = name
        self.port = port
        self.site = site
        self.logPath = logPath
    }

    /// The last lines of the node's output; empty without the file.
    package var logEnd: String {
        let text: String = (try? String(contentsOfFile: logPath, encoding: .utf8)) ?? ""
        return text.split(separator: "\n").suffix(5).joined(separator: "\n")
    }

    /// The next request opens a new connection.
    package func disconnect() { connection = nil }

    /// Blocks until the answer. If the kept connection fails, sends the request once more on a new one.
    package func ask(_ request: [UInt8]) throws(BenchmarkError) -> HTTPConnection.Answer {
        if let kept = connection {
            connection = nil
            // A node closes connections that were idle for long.
            if let answer = try? kept.ask(request) {
                connection = kept
                return answer
            }
        }
        try site?.enter()
        let new = try HTTPConnection(port: port, isWaiting: true)
        let answer = try new.ask(request)
        connection = new
        return answer
    }

    /// Creates a todo. Throws for any status but 201.
    package func create(_ externID: String) throws(BenchmarkError) {
        let answer = try ask(HTTPRequestText.create(externID))
        guard answer.status == 201 else { throw .node("\(name) answered \(answer.status) to a POST", log: logEnd) }
    }

    /// Whether a GET finds this todo.
    package func has(_ externID: String) throws(BenchmarkError) -> Bool {
        try ask(HTTPRequestText.get("/todos/by-extern-id/\(externID)")).status == 200
    }

    /// The value of a metric without labels; `nil` if `/metrics` lacks it.
    package func gauge(_ metric: String) throws(BenchmarkError) -> Double? {
        let start: [UInt8] = Array("\(metric) ".utf8)
        let page: [UInt8] = try ask(HTTPRequestText.get("/metrics")).body
        let line: ArraySlice<UInt8>? = page.split(separator: UInt8(ascii: "\n")).first { $0.starts(with: start) }
        return line.flatMap { Double(String(decoding: $0.dropFirst(start.count), as: UTF8.self)) }
    }

    /// Creates a todo on one node, and waits until the others have it. The round selects the node. Returns the
    /// milliseconds from the POST to its answer, and until a GET has found the todo on the last node.
    package static func replicate(round: Int, among nodes: [NodeClient]) throws(BenchmarkError) -> (
        answered: Double, visible: Double
    ) {
        let key = "round-\(round)"
        let writer = nodes[round % nodes.count]
        let stopwatch = Stopwatch()
        try writer.create(key)
        let answered = stopwatch.seconds
        var waiting = (1..<nodes.count).map { nodes[(round + $0) % nodes.count] }
        try waitUntil(10, "\(key) from \(writer.name)", pause: 0) { () throws(BenchmarkError) in
            // The node that lacked the todo last time is asked first.
            while let node = waiting.first, try node.has(key) { waiting.removeFirst() }
            return waiting.isEmpty
        }
        return (answered * 1_000, stopwatch.seconds * 1_000)
    }

}
