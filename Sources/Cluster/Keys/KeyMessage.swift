internal import ACSMembership
package import Keys
internal import Transport

/// One change of a keyring. A repetition changes nothing.
package enum KeyChange: Equatable, Sendable {
    case add(ClusterKey)
    case use(KeyName)
    case remove(KeyName)

    /// The name of the key that is changed.
    package var name: KeyName {
        switch self {
        case .add(let key): KeyName(of: key)
        case .use(let name), .remove(let name): name
        }
    }

    /// Whether a ring with these names shows the change.
    func isMade(in names: [KeyName]) -> Bool {
        switch self {
        case .add: names.contains(name)
        case .use: names.first == name
        case .remove: !names.contains(name)
        }
    }
}

/// The request of one node to another one, about the keyring of the receiver.
enum KeyRequest: Equatable, Sendable {
    case look
    /// The receiver issues a new ticket, and refuses all earlier ones.
    case claim
    /// `add` needs no valid ticket: one more key cuts no member off.
    case change(KeyChange, ticket: UInt64)
}

/// The state of a node after a request.
package struct KeyAnswer: Equatable, Sendable {
    /// The reason why the node has not made a change.
    enum Objection: UInt8, Error, CaseIterable {
        case acceptsClear = 1
        case fixedKey, noRoom, lacksKey, sealsWithKey, overtaken, cannotSave
    }

    /// The names of the node's keys. The first one seals.
    package var names: [KeyName]
    var ticket: UInt64
    var objection: Objection?
}

/// A message about keys. It travels as one of memberlist's user messages, in an exchange of the membership channel.
/// Integers are big-endian.
///
///     question   "ACSK", 01, the sender's sealing key name u32, the receiver's name (length u8, bytes), request
///     request    00 look | 01 claim | 02 add, ticket u64, key 32 bytes | 03 use, 04 remove: ticket u64, key name u32
///     answer     "ACSK", 02, objection u8 (0: none), ticket u64, count u8 (1 to 8), key names u32
enum KeyMessage: Equatable, Sendable {
    case question(KeyRequest, receiver: String, sealing: KeyName)
    case answer(KeyAnswer)

    private static let magic = Array("ACSK".utf8)
    /// The first byte of a user message.
    private static let userType = MemberlistCodec.encodeStream(.user([]))[0]

    /// `nil` for any other message of the channel, and for a damaged one.
    init?(_ message: [UInt8]) {
        guard message.first == Self.userType, case .user(let bytes)? = try? MemberlistCodec.decodeStream(message),
            bytes.starts(with: Self.magic)
        else { return nil }
        var reader = ByteReader(bytes.dropFirst(Self.magic.count))
        guard let read = try? Self.read(&reader), reader.isAtEnd else { return nil }
        self = read
    }

    var encoded: [UInt8] {
        var bytes = Self.magic
        switch self {
        case .question(let request, let receiver, let sealing):
            bytes.append(1)
            bytes.append(bigEndian: sealing.number)
            let name = receiver.utf8.prefix(Int(UInt8.max))
            bytes += [UInt8(name.count)] + name
            Self.append(request, to: &bytes)
        case .answer(let answer):
            bytes += [2, answer.objection?.rawValue ?? 0]
            bytes.append(bigEndian: answer.ticket)
            bytes.append(UInt8(answer.names.count))
            for name in answer.names { bytes.append(bigEndian: name.number) }
        }
        return MemberlistCodec.encodeStream(.user(bytes))
    }

    private static func append(_ request: KeyRequest, to bytes: inout [UInt8]) {
        guard case .change(let change, let ticket) = request else { return bytes.append(request == .look ? 0 : 1) }
        switch change {
        case .add: bytes.append(2)
        case .use: bytes.append(3)
        case .remove: bytes.append(4)
        }
        bytes.append(bigEndian: ticket)
        if case .add(let key) = change { bytes += key.bytes } else { bytes.append(bigEndian: change.name.number) }
    }

    private static func read(_ reader: inout ByteReader) throws -> Self? {
        switch try reader.integer(UInt8.self) {
        case 1:
            let sealing = KeyName(number: try reader.integer())
            let length = Int(try reader.integer(UInt8.self))
            guard let receiver = String(validating: try reader.slice(length), as: UTF8.self) else { return nil }
            return try readRequest(&reader).map { .question($0, receiver: receiver, sealing: sealing) }
        case 2:
            let (code, ticket) = (try reader.integer(UInt8.self), try reader.integer(UInt64.self))
            let (objection, count) = (KeyAnswer.Objection(rawValue: code), Int(try reader.integer(UInt8.self)))
            guard objection != nil || code == 0, (1...Keyring.maxCount).contains(count) else { return nil }
            let names = try (0..<count).map { _ in KeyName(number: try reader.integer()) }
            return .answer(KeyAnswer(names: names, ticket: ticket, objection: objection))
        default: return nil
        }
    }

    private static func readRequest(_ reader: inout ByteReader) throws -> KeyRequest? {
        let type = try reader.integer(UInt8.self)
        guard type > 1 else { return type == 0 ? .look : .claim }
        let ticket = try reader.integer(UInt64.self)
        switch type {
        case 2: return .change(.add(try ClusterKey(Array(try reader.slice(ClusterKey.byteCount)))), ticket: ticket)
        case 3: return .change(.use(KeyName(number: try reader.integer())), ticket: ticket)
        case 4: return .change(.remove(KeyName(number: try reader.integer())), ticket: ticket)
        default: return nil
        }
    }
}
