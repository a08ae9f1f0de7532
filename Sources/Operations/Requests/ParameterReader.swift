internal import ACSAPIValues
internal import HTTPTypes

/// Finds the parameters of a request in its path, its query and its headers, and converts each by its schema.
struct ParameterReader {
    private let request: HTTPRequest
    private var pathSegments: ArraySlice<Substring.UTF8View>
    /// Names and values, still percent-encoded; `nil` until a parameter of the query is read.
    private var queryItems: [(name: Substring.UTF8View, value: Substring.UTF8View)]?

    /// - Parameter pathSegments: the path's parameters in order, still percent-encoded.
    init(request: HTTPRequest, pathSegments: [Substring.UTF8View]) {
        self.request = request
        self.pathSegments = pathSegments[...]
    }

    /// The value of a parameter; `nil` if the parameter is missing or has faults, which are added to `faults`. The
    /// caller must read the path's parameters in their order.
    mutating func read(_ parameter: Operation.Parameter, _ faults: inout RequestFaults) -> Arguments.Value? {
        switch parameter.place {
        case .path: return pathSegments.popFirst().flatMap { decode($0, parameter, &faults) }
        case .query:
            let values = queryValues(parameter.name)
            guard let value = values.first else { return nil }
            guard values.count == 1 else {
                faults.add("expected once", at: parameter.location, nil)
                return nil
            }
            return decode(value, parameter, &faults)
        case .header:
            guard let field = parameter.field, let text = request.headerFields.value(of: field) else { return nil }
            return parameter.schema.read(text, at: parameter.location, &faults)
        }
    }

    /// All parameters of the query, decoded as a form is. Adds a fault for each that the operation cannot take.
    func formItems(for operation: Operation, _ faults: inout RequestFaults) -> [(name: String, value: String)] {
        Self.items(request.queryBytes).compactMap { item in
            let texts = [item.name, item.value].compactMap {
                PercentEncoding.decode(
                    String(decoding: $0.map { $0 == UInt8(ascii: "+") ? 0x20 : $0 }, as: UTF8.self)[...].utf8)
            }
            var location: String { "query.\(String(Substring(item.name)).prefix(100))" }
            guard texts.count == 2 else {
                faults.add("invalid percent-encoding", at: location, nil)
                return nil
            }
            if operation.queryRule == .free { return (texts[0], texts[1]) }
            if !operation.parameters.contains(where: { $0.place == .query && $0.name == texts[0] }) {
                let advice = operation.unsupportedParameters.first { $0.names.contains(texts[0]) }?.advice
                faults.add(advice.map { "unsupported parameter; \($0)" } ?? "unknown parameter", at: location, nil)
            }
            return nil
        }
    }

    /// Adds a fault for each of these parameters in the query. The caller must have read a parameter of the query.
    func refuse(_ unsupported: [Operation.UnsupportedParameter], _ faults: inout RequestFaults) {
        guard let queryItems else { return }
        for (name, value) in queryItems where !value.isEmpty {
            for parameter in unsupported {
                guard
                    let known = parameter.names.first(where: {
                        $0.utf8.count == name.count && name.elementsEqual($0.utf8)
                    }),
                    !parameter.harmlessValues.contains(where: { value.elementsEqual($0.utf8) })
                else { continue }
                faults.add("unsupported parameter; \(parameter.advice)", at: "query.\(known)", nil)
            }
        }
    }

    private func decode(
        _ raw: Substring.UTF8View, _ parameter: Operation.Parameter, _ faults: inout RequestFaults
    ) -> Arguments.Value? {
        guard let text = PercentEncoding.decode(raw) else {
            faults.add("invalid percent-encoding", at: parameter.location, .string(String(Substring(raw))))
            return nil
        }
        return parameter.schema.read(text, at: parameter.location, &faults)
    }

    private mutating func queryValues(_ name: String) -> [Substring.UTF8View] {
        let items = queryItems ?? Self.items(request.queryBytes)
        queryItems = items
        return items.filter {
            $0.name.elementsEqual(name.utf8) || PercentEncoding.decode($0.name)?.isSame(as: name) == true
        }
        .map(\.value)
    }

    private static func items(_ query: Substring.UTF8View) -> [(name: Substring.UTF8View, value: Substring.UTF8View)] {
        query.split(separator: UInt8(ascii: "&")).map { item in
            let parts = item.split(separator: UInt8(ascii: "="), maxSplits: 1, omittingEmptySubsequences: false)
            return (parts[0], parts.count > 1 ? parts[1] : item[item.endIndex...])
        }
    }
}
