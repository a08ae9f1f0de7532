internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import ACSRuntime
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import Hummingbird
internal import NIOCore
internal import ServiceLifecycle

/// Answers the requests that a user's router has matched, with the responder of the program.
final class NodeRoutes: Sendable {
    /// How long a client may take to read the rest of its answer after a stop.
    private static let lastAnswerLimit: Duration = .seconds(2)

    let operations: [Operation]
    private let responder: LockedBox<Responder>
    private let describe: @Sendable () -> API
    private let baseDepth: Int
    private let hasTLS: Bool
    /// Its end stops the streams of events.
    private let stop: AsyncStream<Void>.Continuation

    init(_ node: Node, base: String, hasTLS: Bool) throws(NodeError) {
        self.hasTLS = hasTLS
        let settings: Settings = node.configuration
        let tokens: HTTPTokens
        do {
            tokens = try HTTPTokens(
                settings.http, files: CredentialFiles(locator: settings.locator, logger: node.logger),
                clock: node.clock, logger: node.logger)
        } catch { throw NodeError(.configuration, "\(error)") }
        let rest: NodeAPI = NodeAPI(
            NodeParts(node, signals: nil), tokens: tokens, limits: settings.http.limits,
            basePath: settings.http.basePath + base)
        (operations, baseDepth) = (rest.api.endpoints.map(\.operation), base.split(separator: "/").count)
        responder = LockedBox(
            Responder(
                rest.api, limits: settings.http.limits, browsers: settings.browserRules, tokens: tokens.general,
                observer: rest.observer))
        let (stopped, stop) = AsyncStream<Void>.makeStream()
        self.stop = stop
        describe = rest.describe
        followRights(of: node)
        node.attach(rest.hooks) { [services = rest.services] in
            await withDiscardingTaskGroup { group in
                for (_, service) in services { group.addTask { try? await service.run() } }
                for await _ in stopped {}
                group.cancelAll()
            }
        }
    }

    func respond(to request: Request, _ context: some RequestContext) async throws -> Response {
        var head: HTTPRequest = request.head
        if baseDepth > 0 { head.path = head.path.map(withoutBase) }
        // Over HTTP/2 a body needs neither header.
        if [.post, .put, .patch].contains(head.method), !head.headerFields.contains(.contentLength) {
            head.headerFields[.transferEncoding] = "chunked"
        }
        let (cuts, cut) = AsyncStream<Void>.makeStream()
        let address: SocketAddress? = (context as? any RemoteAddressRequestContext)?.remoteAddress
        let isOnThisMachine: Bool =
            address?.isOnThisMachine(reaching: (context as? AddressRequestContext)?.localAddress) == true
        let client: Client = Client(
            address: { address }, isOnThisMachine: isOnThisMachine, isEncrypted: hasTLS, cut: { cut.finish() })
        var response: Response = try await responder.value.respond(to: head, body: request.body, from: client)
        // The connection is the server's business.
        response.headers[.connection] = nil
        guard head.method != .head else { return response.createHeadResponse() }
        guard response.body.contentLength == nil else { return response }
        response.body = ResponseBody { [body = response.body] in try await self.send(body, to: $0, until: cuts) }
        return response
    }

    /// The routes stay as they are, and lose the rights that shared declarations withdraw.
    private func followRights(of node: Node) {
        let serve: @Sendable () -> Void = { [weak self] in
            guard let self else { return }
            responder.value = responder.value.serving(describe())
        }
        node.onSharedDeclarations(serve: serve, follow: {})
        // A running node may have received some meanwhile.
        if node.sharedDeclarations != nil { node.serveAnew(serve) }
    }

    /// Writes a live query or a long list. The server stops before the node, and would wait for ever for its readers.
    private func send(_ body: ResponseBody, to writer: any ResponseBodyWriter, until cuts: AsyncStream<Void>)
        async throws
    {
        // Only one task uses the writer, and this one waits for it.
        let output: Handover<any ResponseBodyWriter> = Handover(writer)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await body.write(output.take()) }
            group.addTask {
                for await _ in cuts {}
                throw CancellationError()
            }
            group.addTask { [stop] in
                try await gracefulShutdown()
                stop.finish()
                try await Task.sleep(for: Self.lastAnswerLimit)
                throw CancellationError()
            }
            defer { group.cancelAll() }
            try await group.next()
        }
    }

    private func withoutBase(_ target: String) -> String {
        var rest: Substring = target[...]
        for _ in 0..<baseDepth { rest = rest.drop { $0 == "/" }.drop { $0 != "/" } }
        return String(rest)
    }
}
