internal import ACSBenchmarks
internal import ACSCommands
internal import ArgumentParser
internal import Foundation
internal import HTTPTypes
internal import Hummingbird
internal import Logging

/// The HTTP library alone, with one answer from memory for every request. `bench cluster` compares the REST API with
/// it. The command runs in a process of its own, as a node does.
struct BenchBareHandlerCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bare-handler", abstract: "The HTTP library alone, answering with the bytes of a file.",
        shouldDisplay: false, helpNames: CommandLineNames.help)

    @Option(help: "Port on this machine.") var port: Int
    @Option(help: "The file with the body of every answer.") var body: String
    @Option(help: "A new database. Each POST commits a todo to it, and each GET /todos/ID looks one up.")
    var database: String?

    func run() async throws {
        guard let bytes = FileManager.default.contents(atPath: body) else {
            throw ValidationError("--body: \(body) cannot be read")
        }
        let buffer = ByteBuffer(bytes: bytes)
        let store = try database.map(ThinStore.init)
        let responder = CallbackResponder { (request: Request, _: BasicRequestContext) in
            let status = if let store { await Self.status(of: request, store) } else { HTTPResponse.Status.ok }
            return Response(
                status: status, headers: [.contentType: "application/json"], body: ResponseBody(byteBuffer: buffer))
        }
        let application = Application(
            responder: responder, configuration: .init(address: .hostname("127.0.0.1", port: port)),
            logger: Logger(label: "bare-handler") { _ in SwiftLogNoOpLogHandler() })
        try await application.run()
    }

    private static func status(of request: Request, _ store: ThinStore) async -> HTTPResponse.Status {
        if request.method == .post { return await store.create() ? .created : .internalServerError }
        guard let id = request.head.path.flatMap({ Int64($0.dropFirst("/todos/".count)) }) else { return .notFound }
        return await store.has(id: id) ? .ok : .notFound
    }
}
