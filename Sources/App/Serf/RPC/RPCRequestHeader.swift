internal import ACSMembership

/// The first map of a request. It also encodes the answers to the request.
struct RPCRequestHeader: Sendable {
    /// All commands of an agent.
    enum Command: String, Sendable, CaseIterable {
        case handshake, auth, members, stats, leave, monitor, stream, stop, query, join, event, tags, respond
        case membersFiltered = "members-filtered"
        case forceLeave = "force-leave"
        case getCoordinate = "get-coordinate"
        case installKey = "install-key"
        case useKey = "use-key"
        case removeKey = "remove-key"
        case listKeys = "list-keys"

        var hasBody: Bool { ![.members, .stats, .leave, .listKeys].contains(self) }

        var answerHasBody: Bool {
            [.members, .membersFiltered, .stats, .getCoordinate, .join, .installKey, .useKey, .removeKey, .listKeys]
                .contains(self)
        }
    }

    /// `nil`: the command is unknown.
    private(set) var command: Command?
    private(set) var sequence: UInt64 = 0

    init(from reader: inout MessagePackReader) throws(MessagePackError) {
        for _ in 0..<(try reader.mapHeader()) {
            switch try reader.string() {
            case "Command": command = Command(rawValue: try reader.string())
            case "Seq": sequence = try reader.integer()
            default: try reader.skip()
            }
        }
    }

    /// An answer, or a record of a stream.
    func answer(_ body: [String: MessagePackValue]? = nil, error: String = "") -> [UInt8] {
        let header = MessagePackValue.map(["Seq": .unsigned(sequence), "Error": .text(error)])
        return header.encoded + (body.map { MessagePackValue.map($0).encoded } ?? [])
    }

    /// Serf's client waits for the answer's body after every error except `authenticationRequired`.
    func answer(refusing refusal: RPCRefusal) -> [UInt8] {
        answer(command?.answerHasBody == true && refusal != .authenticationRequired ? [:] : nil, error: refusal.text)
    }
}

/// The error of one request. The connection stays open.
struct RPCRefusal: Error, Equatable {
    /// Serf's client compares this text.
    static let authenticationRequired = Self("Authentication required")

    let text: String

    init(_ text: String) { self.text = text }
}
