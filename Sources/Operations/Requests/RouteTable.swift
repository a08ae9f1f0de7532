internal import ACSAPIValues
package import HTTPTypes

/// Finds the endpoint for a method and a path.
///
/// The table compares paths segment by segment after percent-decoding, so an encoded slash stays inside its segment. A
/// parameter cannot be empty, so `//books` matches nothing. A path may end with one slash more than its route.
package struct RouteTable: Sendable {
    /// The result of a search.
    package enum Match {
        /// `parameters` are the segments of the path that stand for parameters, still percent-encoded.
        case endpoint(Endpoint, parameters: [Substring.UTF8View])
        case methodNotAllowed(allow: String)
        case nothing

        private var found: Endpoint? { if case .endpoint(let endpoint, _) = self { endpoint } else { nil } }

        /// The path in the description of the operation.
        var route: String? { found?.operation.path }
        /// Empty if no operation has the path and the method.
        var operationID: String { found?.operation.id ?? "" }
        /// Whether the request needs no token.
        var isOpen: Bool { found?.operation.isOpen == true }
        var isAlwaysServed: Bool { found?.operation.isAlwaysServed == true }
        var access: Access? { found?.operation.access }

        /// Whether the operation is for operators alone.
        var isAdmin: Bool { found?.operation.isAdmin == true }
        /// An admin token also learns that a path does not exist.
        var admitsAdmin: Bool { found?.operation.admitsAdmin != false }
        /// Whether the operation answers with a stream of events.
        var isStream: Bool { found?.operation.answer.events.isEmpty == false }
        /// Whether the operation reports the state of the service.
        var reportsHealth: Bool { found?.operation.reportsHealth == true }
    }

    private enum Segment: Sendable {
        case literal(String)
        case parameter
    }

    private struct Route: Sendable {
        let path: String
        let segments: [Segment]
        var endpoints: [Endpoint]

        var secondLiteral: String? { if case .literal(let text)? = segments.dropFirst().first { text } else { nil } }

        /// The segments that stand for parameters; `nil` if a literal segment differs.
        func parameters(in parts: [Substring.UTF8View]) -> [Substring.UTF8View]? {
            guard parts.count == segments.count else { return nil }
            var parameters: [Substring.UTF8View] = []
            for (segment, part) in zip(segments, parts) {
                switch segment {
                case .literal(let text):
                    guard PercentEncoding.matches(part, text) else { return nil }
                case .parameter:
                    guard !part.isEmpty else { return nil }
                    parameters.append(part)
                }
            }
            return parameters
        }

        var allow: String {
            let methods = endpoints.map(\.operation.method)
            return (methods + (methods.contains(.get) ? [.head] : [])).map(\.rawValue).sorted().joined(separator: ", ")
        }
    }

    private var routes: [Route] = []
    /// The routes that a path may have, by its second segment; under `nil` for all other paths. An API may have hundreds
    /// of routes below one first segment.
    private var candidates: [String?: [Route]] = [:]
    /// The segments of the base path. A request's path may begin with them.
    private let base: [String]

    /// - Parameter basePath: empty, or with a slash before each of its segments.
    package init(_ endpoints: [Endpoint], basePath: String = "") {
        base = basePath.split(separator: "/").map(String.init)
        for endpoint in endpoints {
            let path = endpoint.operation.path
            if let index = routes.firstIndex(where: { $0.path == path }) {
                routes[index].endpoints.append(endpoint)
                continue
            }
            let segments = path.split(separator: "/", omittingEmptySubsequences: false).dropFirst()
                .map { $0.hasPrefix("{") ? Segment.parameter : .literal(String($0)) }
            routes.append(Route(path: path, segments: segments, endpoints: [endpoint]))
        }
        for literal in Set(routes.map(\.secondLiteral) + [nil]) {
            candidates[literal] = routes.filter { $0.secondLiteral == nil || $0.secondLiteral == literal }
        }
    }

    /// `HEAD` finds the endpoint of `GET`. `path` has no query. It may begin with the base path, since some proxies
    /// keep the base path and others remove it.
    package func match(_ method: HTTPRequest.Method, _ path: Substring.UTF8View) -> Match {
        guard path.first == UInt8(ascii: "/") else { return .nothing }
        var parts: [Substring.UTF8View] = []
        parts.reserveCapacity(4)
        var rest: Substring.UTF8View? = path.dropFirst()
        while let cut = rest?.cut(at: "/") {
            parts.append(cut.first)
            rest = cut.rest
        }
        if !base.isEmpty, parts.count >= base.count, zip(base, parts).allSatisfy({ $1.isSame(as: $0) }) {
            // The base path alone means the root, unless the API has that path itself.
            if parts.count == base.count, case .nothing = match(method, parts) { parts.append(Substring().utf8) }
            let match = match(method, Array(parts[base.count...]))
            if case .nothing = match {} else { return match }
        }
        return match(method, parts)
    }

    /// The decoded segments of a path, without the base path.
    func segments(of path: Substring.UTF8View) -> [String] {
        let all: [String] = path.split(separator: UInt8(ascii: "/")).map { PercentEncoding.decode($0) ?? "" }
        return all.starts(with: base) ? Array(all.dropFirst(base.count)) : all
    }

    private func match(_ method: HTTPRequest.Method, _ parts: [Substring.UTF8View]) -> Match {
        let wanted = method == .head ? .get : method
        var allowed: String?
        let second: String? = parts.count > 1 ? PercentEncoding.decode(parts[1]) : nil
        for route in candidates[second] ?? candidates[nil] ?? [] where route.segments.count == parts.count {
            guard let parameters = route.parameters(in: parts) else { continue }
            if let endpoint = route.endpoints.first(where: { $0.operation.method == wanted }) {
                return .endpoint(endpoint, parameters: parameters)
            }
            allowed = allowed ?? route.allow
        }
        if let allowed { return .methodNotAllowed(allow: allowed) }
        return withoutFinalSlash(parts).map { match(method, $0) } ?? .nothing
    }

    /// `nil` for a path without a final slash, and for one that lacks its last parameter: `/books/by-title/` does not
    /// ask for the book `by-title`.
    private func withoutFinalSlash(_ parts: [Substring.UTF8View]) -> [Substring.UTF8View]? {
        let stem = Array(parts.dropLast())
        guard parts.last?.isEmpty == true, stem.last?.isEmpty == false else { return nil }
        let isLiteral = routes.contains { $0.parameters(in: stem)?.isEmpty == true }
        let lacksParameter = routes.contains { $0.parameters(in: stem + ["{}"[...].utf8]) != nil }
        return isLiteral || !lacksParameter ? stem : nil
    }
}
