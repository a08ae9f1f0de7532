internal import ACSCommands

/// The rows at fault that a check has found: the first few, and the number of all.
struct FaultyRows: Sendable {
    private static let namedCount: Int = 10

    private(set) var count: Int = 0
    /// In the order of the file. The node's verdict on a row may come after the command's on a later one.
    private var named: [RecordFault] = []

    /// The one that comes first in the file.
    var first: RecordFault? { named.first }

    /// `fault` is `nil` for a row that the node has only counted.
    mutating func add(_ fault: RecordFault?) {
        count += 1
        guard let fault, let place = fault.place else { return }
        named.insert(fault, at: named.firstIndex { place < $0.place ?? place } ?? named.count)
        if named.count > Self.namedCount { named.removeLast() }
    }

    /// The error of the whole run; `nil`: there is none. `end`: the error that kept the run from reading on.
    func error(endingIn end: (any Error)?) -> (any Error)? {
        guard count > 0 else { return end }
        var lines: [String] = named.map(\.description)
        if count > named.count { lines.append("… and \(count - named.count) more.") }
        if let end {
            lines += ["\(end)", "Found faults in \(count.counted("row")) before that, and did not check the rest."]
        } else if count > 1 {
            lines.append("Found faults in \(count) rows.")
        }
        return RecordFault(lines.joined(separator: "\n"))
    }
}
