internal import HTTPTypes
internal import HummingbirdCore
internal import Tracing

/// Gives each request a span of swift-distributed-tracing. Names follow OpenTelemetry's conventions for HTTP servers.
///
/// A span has the route and not the path, since a path may hold the data of a client.
struct RequestTracer: Sendable {
    private struct HeaderExtractor: Extractor {
        func extract(key: String, from headers: HTTPFields) -> String? { HTTPField.Name(key).flatMap { headers[$0] } }
    }

    private let tracer = InstrumentationSystem.tracer
    private let instrument = InstrumentationSystem.instrument

    /// `nil` unless the program has installed a tracer. Requests pay nothing then.
    init?() { if tracer is NoOpTracer { return nil } }

    /// - Parameter route: the path in the description of the operation; `nil`: no operation has the path and the method.
    func trace(_ request: HTTPRequest, route: String?, _ respond: () async throws -> Response) async throws -> Response
    {
        var context = ServiceContext.topLevel
        instrument.extract(request.headerFields, into: &context, using: HeaderExtractor())
        let name = route.map { "\(request.method) \($0)" } ?? "HTTP"
        return try await tracer.withSpan(name, context: context, ofKind: .server) { span in
            span.attributes["http.request.method"] = request.method.rawValue
            span.attributes["http.route"] = route
            let response = try await respond()
            span.attributes["http.response.status_code"] = response.status.code
            if response.status.kind == .serverError { span.setStatus(SpanStatus(code: .error)) }
            return response
        }
    }
}
