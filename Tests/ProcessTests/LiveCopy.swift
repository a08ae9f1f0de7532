import Foundation

/// A client's copy of the result of a live query. curl reads the stream, and `advance` applies its events.
final class LiveCopy {
    struct Event {
        var name: String
        var id: String?
        var data: AnyJSON?

        /// The name, and the id of the record if there is one: `created tea`.
        var summary: String { [name, data?["record"]?["id"]?.text].compactMap(\.self).joined(separator: " ") }
    }

    /// By id.
    private(set) var records: [String: AnyJSON] = [:]
    /// Of all connections.
    private(set) var events: [Event] = []
    private let arguments: [String]
    private let directory: URL
    private var lastID: String?
    private var curl: NodeProcess?
    /// The events of the present connection that are applied.
    private var blockCount = 0

    /// Connects at the first `advance`.
    init(_ path: String, of client: HTTPClient, in directory: URL, after lastID: String? = nil) {
        arguments = ["http://\(client.host):\(client.port)\(path)"]
        self.directory = directory
        self.lastID = lastID
    }

    var summaries: [String] { events.map(\.summary) }

    /// Applies the complete events that have come. Connects again with `Last-Event-ID` if the stream has ended.
    func advance() throws {
        let isOpen = curl?.isRunning == true
        let blocks = (curl?.output ?? "").components(separatedBy: "\n\n").dropLast()
        for block in blocks.dropFirst(blockCount) { try apply(block) }
        blockCount = blocks.count
        guard !isOpen else { return }
        let resumption = lastID.map { ["--header", "Last-Event-ID: \($0)"] } ?? []
        curl = try NodeProcess(
            command: ["/usr/bin/curl", "--silent", "--fail", "--no-buffer", "--noproxy", "*"] + resumption + arguments,
            in: directory, log: "events-\(UUID()).log")
        blockCount = 0
    }

    /// Advances, and tells whether an event with this summary has come.
    func hasSeen(_ summary: String) throws -> Bool {
        try advance()
        return summaries.contains(summary)
    }

    /// Ends the connection. The next `advance` resumes.
    func disconnect() { curl?.crash() }

    private func apply(_ block: String) throws {
        func field(_ name: String) -> String? {
            block.split(separator: "\n").first { $0.hasPrefix("\(name): ") }.map {
                String($0.dropFirst(name.count + 2))
            }
        }
        lastID = field("id") ?? lastID
        guard let name = field("event") else { return }
        let data = try field("data").map { try JSONDecoder().decode(AnyJSON.self, from: Data($0.utf8)) }
        events.append(Event(name: name, id: field("id"), data: data))
        if name == "reset" { records = [:] }
        guard let record = data?["record"], let id = record["id"]?.text else { return }
        records[id] = ["deleted", "left"].contains(name) ? nil : record
    }

    /// Whether the copy has just the records of this list.
    func equals(_ list: HTTPAnswer) -> Bool {
        list.status == 200 && records.sorted { $0.key < $1.key }.map(\.value) == list.json?.elements
    }
}
