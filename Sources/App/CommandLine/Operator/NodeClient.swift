internal import ACSAPIValues
internal import ACSCommands
internal import ACSImport
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import ACSRuntime
internal import Glibc
internal import HTTPTypes
internal import NIOCore
internal import NIOHTTP1
internal import NIOPosix
internal import NIOSSL

/// Calls the operations of a running node. The description of each error is a sentence for the operator.
struct NodeClient: ImportDestination {
    private static let maxAnswerBytes = 64 << 20

    private var client: HTTPClient
    private let url: String
    private let tokens: CommandTokens
    /// Takes the requests for health in place of `url`.
    private let probeURL: String?
    /// Follows the message for a 401 or a missing answer. Empty, or begins with a line end.
    private let advice: String
    /// Follows the message for a missing answer.
    private let portAdvice: String
    /// Follows the message for a connection that ends without an answer.
    private let schemeAdvice: String
    /// After an answer, the URL is known to be right. The copies of a client share this.
    private let hasAnswer: AtomicFlag = AtomicFlag()
    /// Whether a connection that ends early throws `LostAnswer`.
    private var reportsLostAnswers: Bool = false

    private struct LostAnswer: Error {}
    /// A listener on this machine wants the admin token in the file at `path`.
    private struct AdminTokenWanted: Error {
        let path: String
        let refusal: NodeRefusal
    }

    /// Gives `body` a client.
    @discardableResult
    static func with<Value>(_ options: NodeOptions, _ body: (Self) async throws -> Value) async throws -> Value {
        let tokens = try CommandTokens(options)
        let tls: TLSConfiguration = try tls(options)
        let client: HTTPClient = HTTPClient(
            tls: options.url.hasPrefix("https") ? try context(tls) : nil, timeout: .seconds(options.timeoutSeconds))
        let probeURL: String? = tokens.given == nil && options.certificate == nil ? options.host?.probeURL : nil
        return try await body(
            Self(
                client: client, url: options.url, tokens: tokens, probeURL: probeURL,
                advice: advice(options), portAdvice: options.portAdvice, schemeAdvice: options.schemeAdvice))
    }

    /// The same client, with no longer a timeout than `limit`.
    func timingOut(after limit: Duration) -> Self {
        var copy: Self = self
        copy.client = HTTPClient(tls: client.tls, timeout: min(client.timeout, TimeAmount(limit)))
        return copy
    }

    private static func advice(_ options: NodeOptions) -> String {
        if let host = options.host { return "\n" + host.advice }
        let path: String = PackagedService.configuration
        guard options.namesNoNode, access(path, R_OK) != 0, errno == EACCES else { return "" }
        return "\nThis user cannot read \(path), which has the node's address and tokens. Try sudo."
    }

    /// Sends `body`, and returns the object that the node answers with; an empty one for the status 204.
    func call(_ operation: Operation, _ body: JSONValue?) async throws -> JSONObject {
        var text = ByteBuffer()
        if let body { text.writeJSON(body) }
        return try await call(operation, text: body == nil ? nil : text)
    }

    /// The same with the text of the body.
    func call(_ operation: Operation, text body: ByteBuffer?, headers: [(String, String)] = []) async throws
        -> JSONObject
    {
        try await send(operation, body, further: headers) { response in
            guard response.head.status != .noContent else { return JSONObject() }
            guard case .object(let object) = await Self.value(in: &response) else { throw unreadable }
            return object
        }
    }

    /// Sends a write with this key. If the connection ends without an answer, it sends the write once more.
    func write(_ operation: Operation, text body: ByteBuffer?, key: String) async throws -> JSONObject {
        var impatient: Self = self
        impatient.reportsLostAnswers = true
        let headers: [(String, String)] = [("Idempotency-Key", key)]
        do { return try await impatient.call(operation, text: body, headers: headers) } catch is LostAnswer {
            return try await call(operation, text: body, headers: headers)
        }
    }

    /// One page of a list, and the query of the next page if there is one.
    func page(_ operation: Operation, query: String) async throws -> (items: [JSONObject], next: String?) {
        var operation = operation
        operation.path += "?" + query
        let (value, headers) = try await send(operation, nil) { (await Self.value(in: &$0), $0.head.headers) }
        guard case .array(let items) = value else { throw unreadable }
        let next = headers.first(name: "Link")?.drop { $0 != "?" }.dropFirst().prefix { $0 != ">" }
        return (items.compactMap { if case .object(let item) = $0 { item } else { nil } }, next.map(String.init))
    }

    private var unreadable: CommandFailure { CommandFailure("the answer of \(url) cannot be read") }

    /// Hands the answer to `take`, piece by piece, with its whole size if the node tells it. Throws unless the answer is
    /// complete. Returns the node's reason why the answer may lack writes, if it has one.
    @discardableResult
    func download(
        _ operation: Operation, text body: ByteBuffer? = nil, _ take: (ByteBuffer, _ totalBytes: Int?) throws -> Void
    ) async throws -> String? {
        try await send(operation, body) { response in
            let totalBytes = response.head.headers.first(name: "Content-Length").flatMap { Int($0) }
            do {
                while let piece = try await response.nextPiece() { try take(piece, totalBytes) }
            } catch let error where !(error is CommandFailure || error is SystemFailure) {
                throw CommandFailure("the answer of \(url) broke off: \(Self.reason(error))")
            }
            return response.head.headers.first(name: HTTPField.Name.mayLackWrites.rawName)
        }
    }

    /// `read` gets only an answer with the status and the type of the operation. A node refuses a token before it does
    /// anything, so the request may be repeated with another one.
    private func send<Value>(
        _ operation: Operation, _ body: ByteBuffer?, further: [(String, String)] = [],
        _ read: (inout HTTPClient.Response) async throws -> Value
    ) async throws -> Value {
        func attempt() async throws -> Value {
            try await exchange(
                operation, body, further: further, token: { try tokens.token(for: operation, over: $0) }, read)
        }
        do {
            return try await attempt()
        } catch is CommandTokens.WouldTravelInClear {
            try await askAboutClearTokens()
        } catch let wanted as AdminTokenWanted {
            try tokens.useAdminToken(in: wanted.path)
        }
        do { return try await attempt() } catch let wanted as AdminTokenWanted { throw wanted.refusal }
    }

    /// Shows an empty token in place of the real one. Throws unless the node has judged it, and so takes tokens without TLS.
    private func askAboutClearTokens() async throws {
        do {
            try await exchange(.declarations, nil, further: [], token: { _ in "" }) { _ in }
        } catch let refusal as NodeRefusal {
            guard refusal.status == 401 else { throw CommandFailure("\(refusal)\nThe token was not sent.") }
        }
        tokens.allowClear()
    }

    private func exchange<Value>(
        _ operation: Operation, _ body: ByteBuffer?, further: [(String, String)],
        token: (any Channel) throws -> String?, _ read: (inout HTTPClient.Response) async throws -> Value
    ) async throws -> Value {
        var headers: HTTPHeaders = body == nil ? [:] : ["Content-Type": "application/json"]
        headers.add(contentsOf: further)
        let probe: String? = operation.path.hasPrefix("/health/") ? probeURL : nil
        let client: HTTPClient = probe == nil ? self.client : HTTPClient(tls: nil, timeout: self.client.timeout)
        let url: String = probe ?? self.url
        func bearer(_ channel: any Channel) throws -> String? {
            // This call also checks the listener, so a probe needs it too.
            let found: String? = try token(channel)
            return probe == nil ? found : nil
        }
        let method: HTTPMethod = HTTPMethod(rawValue: operation.method.rawValue)
        do {
            return try await client.send(method, url + operation.path, headers: headers, body: body, token: bearer) {
                response in
                if probe == nil { hasAnswer.set(true) }
                try await check(&response, of: operation)
                return try await read(&response)
            }
        } catch let failure as HTTPClient.NoAnswer {
            let isLost: Bool =
                failure.cause is IOError || Self.reason(failure.cause) == HTTPClient.Failure.closed.rawValue
            if reportsLostAnswers, isLost { throw LostAnswer() }
            let scheme: String = isLost || failure.cause is HTTPParserError ? schemeAdvice : ""
            let urlAdvice: String = hasAnswer.isSet ? "" : portAdvice + scheme
            throw CommandFailure("no answer from \(url): \(Self.reason(failure.cause))\(advice)\(urlAdvice)")
        }
    }

    private func check(_ response: inout HTTPClient.Response, of operation: Operation) async throws {
        let status = response.head.status.code
        guard status == operation.answer.status.code || status == 201 && operation.method == .put else {
            let body: JSONObject =
                if case .object(let object)? = await Self.value(in: &response) { object } else { JSONObject() }
            let problem: (detail: String, fault: RequestFault?)? = Self.problem(in: body)
            let detail: String = problem?.detail ?? response.head.status.reasonPhrase
            let force: String = body.objects("losses").isEmpty ? "" : ". " + ForceOption.advice
            let hint = status == 401 ? "; see --token-file" + advice : force
            let refusal = NodeRefusal(
                status: status, description: "\(url) answered \(status): \(detail)\(hint)", fault: problem?.fault,
                body: body)
            guard status == 401, operation.isAdmin, response.isFromThisMachine,
                let encoded = response.head.headers.first(name: HTTPField.Name.adminTokenFile.rawName),
                let path = PercentEncoding.decode(encoded[...].utf8)
            else { throw refusal }
            throw AdminTokenWanted(path: path, refusal: refusal)
        }
        let type = operation.answer.mediaType ?? "application/json"
        guard status == 204 || response.head.headers.first(name: "Content-Type")?.hasPrefix(type) == true else {
            throw CommandFailure("\(url) is no node: its answer is not \(type)")
        }
    }

    private static func value(in response: inout HTTPClient.Response) async -> JSONValue? {
        var body: ByteBuffer = ByteBuffer()
        do {
            while let piece = try await response.nextPiece() {
                body.writeImmutableBuffer(piece)
                guard body.readableBytes <= maxAnswerBytes else { return nil }
            }
            return try JSONValue(parsing: body.readableBytesView, maximumValueCount: .max)
        } catch { return nil }
    }

    /// The detail of a problem, and its first fault.
    private static func problem(in problem: JSONObject) -> (detail: String, fault: RequestFault?)? {
        guard let detail = problem.string("detail") else { return nil }
        guard let first = problem.objects("errors").first else { return (detail, nil) }
        let (location, message): (String?, String?) = (first.string("location"), first.string("message"))
        return (
            [detail, location, message].compactMap { $0 }.joined(separator: ": "),
            RequestFault(message: message ?? detail, location: location ?? "", value: first["value"])
        )
    }

    private static func tls(_ options: NodeOptions) throws -> TLSConfiguration {
        let files = CredentialFiles()
        func read<Value>(_ path: String, _ option: String, _ parse: ([UInt8]) throws -> Value) throws -> Value {
            let bytes = Array(try files.read(path, key: option, maximumBytes: 1 << 20).text.utf8)
            guard !bytes.isEmpty, let value = try? parse(bytes) else {
                throw UnusableFile(key: option, path: path, reason: "expected PEM")
            }
            return value
        }
        var tls = TLSConfiguration.makeClientConfiguration()
        tls.shutdownTimeout = .seconds(1)
        if options.host != nil {
            // `HostNode` checks each connection.
            tls.certificateVerification = options.authorities == nil ? .none : .noHostnameVerification
            tls.trustRoots = .certificates([])
        }
        if let path = options.authorities {
            tls.trustRoots = .certificates(try read(path, "--cacert", NIOSSLCertificate.fromPEMBytes))
        } else if options.url.hasPrefix("https"), let path = options.authorityBesideTokens {
            // The system's authorities stay, since a proxy before the node may have a public certificate.
            let key: String = "the authority beside --token-file"
            tls.additionalTrustRoots = [.certificates(try read(path, key, NIOSSLCertificate.fromPEMBytes))]
        }
        if let certificate = options.certificate, let key = options.key {
            tls.certificateChain = try read(certificate, "--cert", NIOSSLCertificate.fromPEMBytes).map {
                .certificate($0)
            }
            tls.privateKey = .privateKey(try read(key, "--key") { try NIOSSLPrivateKey(bytes: $0, format: .pem) })
        } else if let own = options.host?.identity {
            tls.certificateChain = own.chain.map { .certificate($0) }
            tls.privateKey = .privateKey(own.key)
        }
        return tls
    }

    private static func context(_ tls: TLSConfiguration) throws -> NIOSSLContext {
        do { return try NIOSSLContext(configuration: tls) } catch { throw CommandFailure(reason(error)) }
    }

    static func reason(_ error: any Error) -> String {
        switch error {
        case let error as IOError: String(cString: strerror(error.errnoCode)).lowercased()
        case let error as NIOConnectionError: error.connectionErrors.last.map { reason($0.error) } ?? "no such host"
        case NIOSSLError.uncleanShutdown: HTTPClient.Failure.closed.rawValue
        case is NIOSSLError, is NIOSSLExtraError, is BoringSSLError:
            "TLS failed; does the node speak https, is its authority (such as ca.pem) in --cacert, and does --cert fit?"
        case let error as HTTPClient.Failure: error.rawValue
        case HTTPParserError.invalidEOFState: HTTPClient.Failure.closed.rawValue
        case ChannelError.connectTimeout: "connect timeout"
        default: "\(error)"
        }
    }
}
