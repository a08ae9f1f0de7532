internal import ACSCommands
internal import ACSRuntime
internal import NIOCore
internal import NIOHTTP1
internal import NIOSSL

extension HTTPClient {
    private static let downloadLimit: Duration = .seconds(10)

    /// The text at a URL. It follows no redirect.
    static func download(_ url: String, maximumBytes: Int, trust: LoginTrust) async throws -> String {
        var tls: NIOSSLContext?
        if url.hasPrefix("https:") {
            tls = try await Blocking.run { try trust.makeContext() }
        }
        let deadline: ContinuousClock.Instant = .now + downloadLimit
        let client: HTTPClient = HTTPClient(tls: tls, timeout: TimeAmount(downloadLimit / 2))
        let headers: HTTPHeaders = ["Accept": "application/json", "User-Agent": "auto-cluster-sync"]
        do {
            return try await client.send(.GET, url, headers: headers, body: nil, token: { _ in nil }) { response in
                guard response.head.status == .ok else {
                    throw CommandFailure("expected the status 200, found \(response.head.status.code)")
                }
                var body: ByteBuffer = ByteBuffer()
                while let piece = try await response.nextPiece() {
                    body.writeImmutableBuffer(piece)
                    guard body.readableBytes <= maximumBytes, .now < deadline else {
                        throw CommandFailure(
                            "the answer has over \(maximumBytes) bytes, or takes over \(downloadLimit)")
                    }
                }
                return String(buffer: body)
            }
        } catch let failure as NoAnswer {
            throw CommandFailure(trust.reason(failure.cause))
        }
    }
}
