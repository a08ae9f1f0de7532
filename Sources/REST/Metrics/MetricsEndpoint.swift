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
    /// `GET /metrics`.
    nonisolated var endpoint: Endpoint {
        Endpoint(.metrics) { _ in
            let text = ByteBuffer(bytes: await self.scrape())
            return Response(
                status: .ok, headers: [.contentType: TextFormat.contentType], body: ResponseBody(byteBuffer: text))
        }
    }
}
