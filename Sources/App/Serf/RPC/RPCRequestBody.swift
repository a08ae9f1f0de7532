internal import ACSMembership

/// The second map of a request: the fields that any served command reads. A missing field has Go's zero value.
struct RPCRequestBody {
    private var texts: [String: String] = [:]
    private var numbers: [String: UInt64] = [:]
    private var flags: [String: Bool] = [:]
    private(set) var tags: [String: String] = [:]
    private(set) var nodes: [String] = []

    init() {}

    init(from reader: inout MessagePackReader) throws(MessagePackError) {
        for _ in 0..<(try reader.mapHeader()) {
            let key = try reader.string()
            switch key {
            case "AuthKey", "LogLevel", "Name", "Node", "Status", "Type": texts[key] = try reader.string()
            case "Stop", "Timeout", "Version": numbers[key] = try reader.integer(as: UInt64.self)
            case "Prune", "RequestAck": flags[key] = try reader.bool()
            case "FilterNodes": for _ in 0..<(try reader.arrayHeader()) { nodes.append(try reader.string()) }
            case "FilterTags", "Tags":
                for _ in 0..<(try reader.mapHeader()) {
                    let name = try reader.string()
                    tags[name] = try reader.string()
                }
            default: try reader.skip()
            }
        }
    }

    func text(_ key: String) -> String { texts[key] ?? "" }
    func number(_ key: String) -> UInt64 { numbers[key] ?? 0 }
    func flag(_ key: String) -> Bool { flags[key] ?? false }
}
