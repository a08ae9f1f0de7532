internal import HTTPTypes
internal import HummingbirdCore
internal import Logging
internal import NIOCore
internal import NIOPosix
internal import ServiceLifecycle

/// The server of the HTTP library alone, with one body for every answer.
package enum BareServer {
    /// A node sends this header too. Only its length matters here.
    private static let date: String = "Thu, 01 Jan 2026 00:00:00 GMT"

    /// Serves on 127.0.0.1 until the process ends. `databasePath`: a new database, to which each POST commits a todo, and
    /// in which each GET of `/todos/ID` looks one up.
    package static func run(port: Int, body: [UInt8], databasePath: String?) async throws {
        let buffer = ByteBuffer(bytes: body)
        let store: ThinStore? = try databasePath.map(ThinStore.init)
        let server: any Service = try HTTPServerBuilder.http1().buildServer(
            configuration: ServerConfiguration(address: .hostname("127.0.0.1", port: port)),
            eventLoopGroup: MultiThreadedEventLoopGroup.singleton,
            logger: Logger(label: "bare-handler") { _ in SwiftLogNoOpLogHandler() }
        ) { (request, writer: consuming ResponseWriter, _) in
            let status: HTTPResponse.Status = if let store { await Self.status(of: request, store) } else { .ok }
            let response = Response(
                status: status, headers: [.contentType: "application/json", .date: date],
                body: ResponseBody(byteBuffer: buffer))
            try await writer.write(response: response.head, body: response.body)
        }
        try await server.run()
    }

    private static func status(of request: Request, _ store: ThinStore) async -> HTTPResponse.Status {
        if request.method == .post { return await store.create() ? .created : .internalServerError }
        guard let id = request.head.path.flatMap({ Int64($0.dropFirst("/todos/".count)) }) else { return .notFound }
        return await store.has(id: id) ? .ok : .notFound
    }
}
