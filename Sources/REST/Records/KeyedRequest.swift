internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import HummingbirdCore

/// A write with the header `Idempotency-Key`. See docs/api.md, "Repeating a request".
struct KeyedRequest {
    fileprivate static let parameter = Operation.Parameter(
        "Idempotency-Key", in: .header,
        .string(
            pattern: Schema.Pattern(
                expression: #"^([ -~]{1,255}|"[ -~]{1,255}")$"#, expectation: IdempotencyKey.expectation
            ) {
                IdempotencyKey.isValid(unquoted($0))
            }),
        "1 to 255 characters of printable ASCII that you choose anew for each write, such as a UUID. "
            + "If you repeat the write with them "
            + "within a week, on any node, it counts once.")

    /// The header as it was sent.
    private let text: String
    let key: IdempotencyKey

    /// `nil`: the request has no key.
    init?(_ arguments: borrowing Arguments, of operation: borrowing Operation) {
        guard let text = arguments.text(Self.parameter.name) else { return nil }
        self.text = text
        // A repeat may ask for another write concern.
        let parameters: [JSONValue] = [
            arguments.text("id").map(JSONValue.string) ?? .null, .boolean(arguments.boolean("create") == true),
            arguments.text(TimeToLive.parameter.name).map(JSONValue.string) ?? .null,
        ]
        key = IdempotencyKey(
            Self.unquoted(text), of: arguments.caller.identity,
            request: [
                .string(operation.method.rawValue), .string(operation.path), .array(parameters),
                .object(arguments.body),
            ])
    }

    /// A string of a structured field (RFC 9651) has quotes, and escapes only those and the backslash.
    private static func unquoted(_ text: String) -> String {
        guard text.utf8.count >= 2, text.utf8.first == UInt8(ascii: "\""), text.utf8.last == UInt8(ascii: "\"") else {
            return text
        }
        var rest: Substring.UTF8View = text[...].utf8.dropFirst().dropLast()
        var bytes: [UInt8] = []
        while let byte = rest.popFirst() { bytes.append(byte == UInt8(ascii: "\\") ? rest.popFirst() ?? byte : byte) }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Adds the headers of a success. The key tells a client that this node does not ignore it.
    func marking(_ response: consuming Response, isReplay: Bool) -> Response {
        response.headers.append(HTTPField(name: .idempotencyKey, value: text))
        if isReplay { response.headers.append(HTTPField(name: .idempotentReplayed, value: "true")) }
        return response
    }
}

extension RecordResource {
    /// The first status of a write, with the record as far as the caller may read it now.
    func answer(to replay: Replay, _ rights: Rights) -> Answer {
        guard replay.status != .deleted else { return Answer(status: .noContent) }
        let status: HTTPResponse.Status = replay.status == .created ? .created : .ok
        guard let row = replay.row, rights.mayRead(row) else {
            return Answer(status: status, row: EncodedRow(naming: replay.key), isHidden: true)
        }
        return Answer(status: status, row: row)
    }
}

extension Operation {
    /// The write with the header of a `KeyedRequest`.
    var withIdempotencyKey: Operation {
        var operation: Operation = self
        operation.parameters.append(KeyedRequest.parameter)
        let headers: [Header] = [
            Header(name: .idempotencyKey, note: "That of the request, if it has one."),
            Header(name: .idempotentReplayed, note: "`true` if an earlier request with this key has made the write."),
        ]
        operation.answer.headers += headers
        for index in operation.otherAnswers.indices { operation.otherAnswers[index].headers += headers }
        if !errors.contains(where: { $0.status == .tooManyRequests }) {
            operation.errors.append(.tooManyKeys(retryAfterSeconds: 1))
        }
        return operation
    }
}

extension HTTPField.Name {
    fileprivate static let idempotencyKey: Self = named("Idempotency-Key")
    fileprivate static let idempotentReplayed: Self = named("Idempotent-Replayed")
}
