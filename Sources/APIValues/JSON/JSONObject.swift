/// The members of a JSON object. Each name occurs once. Names are compared byte for byte, since Swift's `==` also
/// accepts names that differ in Unicode normalisation.
package struct JSONObject: Sendable, Equatable {
    /// A name and its value.
    package struct Member: Sendable, Equatable {
        /// Compared byte for byte.
        package var name: String
        /// Any value, also null.
        package var value: JSONValue

        package init(name: String, value: JSONValue) { (self.name, self.value) = (name, value) }

        /// Compares the names byte for byte.
        package static func == (left: Self, right: Self) -> Bool {
            left.name.isSame(as: right.name) && left.value == right.value
        }
    }

    /// In the order of the text.
    package var members: [Member] = []

    /// An object without members.
    package init() {}

    /// - Parameter members: each name must occur only once.
    package init(_ members: some Sequence<(String, JSONValue)>) {
        self.members = members.map { Member(name: $0.0, value: $0.1) }
    }

    /// The same for an array. Other modules do not specialise the generic form.
    package init(_ members: [(String, JSONValue)]) { self.members = members.map { Member(name: $0.0, value: $0.1) } }

    /// The members in their order.
    package var pairs: [(name: String, value: JSONValue)] { members.map { ($0.name, $0.value) } }

    /// `nil` for a missing member.
    package subscript(name: String) -> JSONValue? {
        members.indices.first { members[$0].name.isSame(as: name) }.map { members[$0].value }
    }

    /// Like the subscript, for a caller that asks for many members in about their order. The search begins at `place`,
    /// which then points behind the member.
    package func value(of name: String, near place: inout Int) -> JSONValue? {
        let isNext = place < members.count && members[place].name.isSame(as: name)
        guard let index = isNext ? place : members.indices.first(where: { members[$0].name.isSame(as: name) }) else {
            return nil
        }
        place = index + 1
        return members[index].value
    }

    /// `nil` for a missing member, and for one that is no string.
    package func string(_ name: String) -> String? {
        guard case .string(let text) = self[name] else { return nil }
        return text
    }

    /// `nil` for a missing member, and for one that is no boolean.
    package func boolean(_ name: String) -> Bool? {
        guard case .boolean(let value) = self[name] else { return nil }
        return value
    }

    /// `nil` for a missing member, and for one that is no whole number of 64 bits.
    package func integer(_ name: String) -> Int64? {
        guard case .number(let text) = self[name] else { return nil }
        return Int64(jsonNumber: text)
    }

    /// `nil` for a missing member, and for one that is no number.
    package func number(_ name: String) -> Double? {
        guard case .number(let text) = self[name] else { return nil }
        return Double(text)
    }

    /// An object without members for a missing member, and for one that is no object.
    package func object(_ name: String) -> JSONObject {
        if case .object(let object) = self[name] { object } else { JSONObject() }
    }

    /// The objects in an array; empty for a missing member, and for one that is no array.
    package func objects(_ name: String) -> [JSONObject] {
        guard case .array(let values) = self[name] else { return [] }
        return values.compactMap { if case .object(let object) = $0 { object } else { nil } }
    }

    /// The strings in the array of this name; none if there is no such array.
    package func strings(_ name: String) -> [String] {
        guard case .array(let values)? = self[name] else { return [] }
        return values.compactMap { if case .string(let text) = $0 { text } else { nil } }
    }

    /// Adds a member. The object must not have the name yet.
    package mutating func append(_ name: String, _ value: JSONValue) {
        members.append(Member(name: name, value: value))
    }

    /// Adds a member with a string, unless the string is empty or `nil`.
    package mutating func append(_ name: String, ifAny text: String?) {
        if let text, !text.isEmpty { append(name, .string(text)) }
    }
}
