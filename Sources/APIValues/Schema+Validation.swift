extension Schema {
    /// Editors add this member to the JSON that they write. Every object may have it, and the server ignores it.
    package static let schemaMember = "$schema"

    /// Adds every fault of `value` to `faults`. `location` is read only if there is one: most requests have none.
    package func check(_ value: JSONValue, at location: @autoclosure () -> String, _ faults: inout RequestFaults) {
        let faultCount = faults.list.count
        defer {
            if faults.list.count == faultCount, let message = rule?(value) {
                faults.add(message, at: location(), value)
            }
        }
        switch (kind, value) {
        case (.object(let properties), .object(let object)):
            check(object, properties, isClosed: isClosed, at: location(), &faults)
        case (.array(let element), .array(let values)):
            for (index, value) in values.enumerated() { element.check(value, at: "\(location())[\(index)]", &faults) }
        case (.string, .string(let text)):
            checkText(text, at: location(), &faults)
        case (.integer(let range), .number(let text)):
            guard let integer = Int64(jsonNumber: text) else {
                return faults.add("expected integer", at: location(), value)
            }
            check(integer, range, at: location(), value, &faults)
        case (.either(_, let schema), .object), (.either(let schema, _), _):
            schema.check(value, at: location(), &faults)
        case (.number, .number), (.boolean, .boolean), (.null, .null), (.any, _):
            break
        case (.null, _): faults.add("expected null", at: location(), value)
        case (.object, _): faults.add("expected object", at: location(), value)
        case (.array, _): faults.add("expected array", at: location(), value)
        case (.string, _): faults.add("expected string", at: location(), value)
        case (.integer, _): faults.add("expected integer", at: location(), value)
        case (.number, _): faults.add("expected number", at: location(), value)
        case (.boolean, _): faults.add("expected boolean", at: location(), value)
        }
    }

    private func check(
        _ object: JSONObject, _ properties: [Property], isClosed: Bool, at location: @autoclosure () -> String,
        _ faults: inout RequestFaults
    ) {
        var (place, knownCount) = (0, 0)
        for property in properties {
            guard let value = object.value(of: property.name, near: &place) else {
                guard property.isRequired else { continue }
                let message = "expected required property \(property.name) to be present"
                let place = locatesMissing ? "\(location()).\(property.name)" : location()
                faults.add(message, at: place, locatesMissing ? nil : .object(object))
                continue
            }
            knownCount += 1
            if isClosed, property.takesNull, case .null = value { continue }
            property.schema.check(value, at: "\(location()).\(property.name)", &faults)
        }
        guard isClosed, knownCount < object.members.count else { return }
        for member in object.members {
            if properties.contains(where: { $0.name.isSame(as: member.name) })
                || member.name.isSame(as: Self.schemaMember)
            {
                continue
            }
            faults.add("unexpected property", at: "\(location()).\(member.name.shortened)", member.value)
        }
    }

    private func check(
        _ integer: Int64, _ range: ClosedRange<Int64>, at location: @autoclosure () -> String, _ value: JSONValue,
        _ faults: inout RequestFaults
    ) {
        if integer < range.lowerBound { faults.add("expected number >= \(range.lowerBound)", at: location(), value) }
        if integer > range.upperBound { faults.add("expected number <= \(range.upperBound)", at: location(), value) }
    }

    /// Adds the faults of `text` by the rules of a string. Any other kind of schema takes every text.
    package func checkText(_ text: String, at location: @autoclosure () -> String, _ faults: inout RequestFaults) {
        guard case .string(let rule) = kind else { return }
        // A scalar has one to four bytes, so most texts need no count.
        if let range = rule.length, !range.contains(text.utf8.count) || (text.utf8.count + 3) / 4 < range.lowerBound {
            // Each scalar has exactly one byte that is not a continuation byte.
            var text = text
            let length = text.withUTF8 { $0.count(where: { !UTF8.isContinuation($0) }) }
            if length < range.lowerBound {
                faults.add("expected length >= \(range.lowerBound)", at: location(), .string(text))
            }
            if length > range.upperBound {
                faults.add("expected length <= \(range.upperBound)", at: location(), .string(text))
            }
        }
        if !rule.values.isEmpty, !rule.values.contains(where: { $0.isSame(as: text) }) {
            faults.add("expected one of \(rule.values.joined(separator: ", "))", at: location(), .string(text))
        }
        if let pattern = rule.pattern, !pattern.matches(text) {
            faults.add("expected \(pattern.expectation ?? pattern.expression)", at: location(), .string(text))
        }
    }
}

extension String {
    /// The name of a client's property, cut to 100 characters for a message.
    fileprivate var shortened: String {
        unicodeScalars.count <= 100 ? self : String(String.UnicodeScalarView(unicodeScalars.prefix(100))) + "…"
    }
}
