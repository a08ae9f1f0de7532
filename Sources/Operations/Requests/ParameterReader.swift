internal import ACSAPIValues
internal import HTTPTypes

/// Finds the parameters of a request in its path, its query and its headers, and converts each by its schema.
struct ParameterReader {
    /// A parameter of the query. Its name and its value are still percent-encoded.
    private struct Item {
        let name: Substring.UTF8View
        let value: Substring.UTF8View
        let decodedName: String?
    }

    private let headers: HTTPFields
    private var pathSegments: ArraySlice<Substring.UTF8View>
    private var items: [Item] = []

    /// - Parameter pathSegments: the path's parameters in order, still percent-encoded.
    init(request: HTTPRequest, pathSegments: [Substring.UTF8View]) {
        headers = request.headerFields
        self.pathSegments = pathSegments[...]
        var rest: Substring.UTF8View? = request.queryBytes
        while let cut = rest?.cut(at: "&") {
            rest = cut.rest
            guard !cut.first.isEmpty else { continue }
            let (name, value): (Substring.UTF8View, Substring.UTF8View?) = cut.first.cut(at: "=")
            if items.isEmpty { items.reserveCapacity(4) }
            items.append(Item(name: name, value: value ?? Substring().utf8, decodedName: PercentEncoding.decode(name)))
        }
    }

    /// The value of a parameter; `nil` if the parameter is missing or has faults, which are added to `faults`. The
    /// caller must read the path's parameters in their order.
    mutating func read(_ parameter: Operation.Parameter, _ faults: inout RequestFaults) -> Arguments.Value? {
        switch parameter.place {
        case .path: return pathSegments.popFirst().flatMap { decode($0, parameter, &faults) }
        case .query:
            var found: Int?
            for index in items.indices where items[index].decodedName?.isSame(as: parameter.name) == true {
                guard found == nil else {
                    faults.add("expected once", at: parameter.location, nil)
                    return nil
                }
                found = index
            }
            guard let found else { return nil }
            return decode(items[found].value, parameter, &faults)
        case .header:
            guard let field = parameter.field, let text = headers.value(of: field) else { return nil }
            return parameter.schema.read(text, at: parameter.location, &faults)
        }
    }

    /// All parameters of the query, decoded as a form is. Adds a fault for each that the operation cannot take.
    func formItems(for endpoint: Endpoint, _ faults: inout RequestFaults) -> [(name: String, value: String)] {
        items.compactMap { item in
            var location: String { "query.\(String(Substring(item.name)).prefix(100))" }
            guard let name = PercentEncoding.decodeForm(item.name), let value = PercentEncoding.decodeForm(item.value)
            else {
                faults.add("invalid percent-encoding", at: location, nil)
                return nil
            }
            if endpoint.operation.queryRule == .free { return (name, value) }
            if !endpoint.operation.parameters.contains(where: { $0.place == .query && $0.name == name }) {
                let advice = endpoint.operation.unsupportedParameters.first { $0.names.contains(name) }?.advice
                faults.add(advice.map { "unsupported parameter; \($0)" } ?? "unknown parameter", at: location, nil)
            }
            return nil
        }
    }

    /// Adds a fault for each of these parameters in the query.
    func refuse(_ unsupported: [Operation.UnsupportedParameter], _ faults: inout RequestFaults) {
        for item in items where !item.value.isEmpty {
            for parameter in unsupported {
                guard let known = parameter.names.first(where: { item.name.isSame(as: $0) }),
                    !parameter.harmlessValues.contains(where: { item.value.isSame(as: $0) })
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
}
