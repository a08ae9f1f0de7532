internal import ACSOperations
internal import HTTPTypes
internal import HummingbirdCore
internal import NIOCore

extension Operation {
    static let metrics = Operation(
        id: "metrics", method: .get, path: "/metrics", summary: "Metrics for Prometheus",
        answer: Answer(status: .ok, note: "All metrics, in Prometheus' text format 0.0.4."), isAlwaysServed: true)
}

extension MetricsCollector {
    /// `GET /metrics`. A client that asks for compression gets no help texts, which would double the size.
    nonisolated var endpoint: Endpoint {
        Endpoint(.metrics) { arguments in
            var body: [UInt8] = await self.scrape()
            var headers: HTTPFields = [.contentType: TextFormat.contentType, .vary: "Accept-Encoding"]
            if Gzip.isAccepted(by: arguments.headers), let compressed = Gzip.compressed(TextFormat.withoutHelp(body)) {
                body = compressed
                headers[.contentEncoding] = "gzip"
            }
            return Response(status: .ok, headers: headers, body: ResponseBody(byteBuffer: ByteBuffer(bytes: body)))
        }
    }
}
