/// The part of JSON Schema (2020-12) that APIs here need. A schema checks requests, and the document publishes it.
package struct Schema: Sendable {
    /// The type of a value, and the rules for its parts.
    package indirect enum Kind: Sendable {
        case object([Property])
        case array(Schema)
        case string(Text)
        case integer(ClosedRange<Int64>)
        case number
        case boolean
        case null
        /// An object has to meet the second schema, and any other value the first.
        case either(Schema, object: Schema)
        /// Any value.
        case any
    }

    /// The rules for a string. A class, so that the check of a request does not copy them.
    package final class Text: Sendable {
        /// In Unicode scalars.
        package let length: ClosedRange<Int>?
        /// For readers of the document. The server does not check it.
        package let format: String?
        /// The only accepted values; empty: any value.
        package let values: [String]
        /// `nil`: any text.
        package let pattern: Pattern?

        init(length: ClosedRange<Int>?, format: String?, values: [String], pattern: Pattern?) {
            (self.length, self.format, self.values, self.pattern) = (length, format, values, pattern)
        }
    }

    /// A regular expression for readers of the document, and a function that checks the same rule.
    package struct Pattern: Sendable {
        /// In the dialect of ECMA-262.
        package var expression: String
        /// The end of the message "expected …"; `nil`: the expression.
        var expectation: String?
        var matches: @Sendable (String) -> Bool

        /// - Parameters:
        ///   - expression: in the dialect of ECMA-262.
        ///   - expectation: the end of the message "expected …"; `nil`: the expression.
        package init(
            expression: String, expectation: String? = nil, matches: @escaping @Sendable (String) -> Bool
        ) {
            self.expression = expression
            self.expectation = expectation
            self.matches = matches
        }
    }

    /// A member of an object. It is a class, so that the check of a request does not copy it.
    package final class Property: Sendable {
        /// The name in the object.
        package let name: String
        /// The rules for its value.
        package let schema: Schema
        /// Whether an object without it is a fault.
        package let isRequired: Bool
        /// Whether a request may have `null` for it.
        package let takesNull: Bool

        private init(_ name: String, _ schema: Schema, isRequired: Bool, takesNull: Bool) {
            (self.name, self.schema, self.isRequired, self.takesNull) = (name, schema, isRequired, takesNull)
        }

        /// A member that must be present.
        package static func required(_ name: String, _ schema: Schema) -> Self {
            Self(name, schema, isRequired: true, takesNull: false)
        }

        /// A member that may be missing.
        package static func optional(_ name: String, _ schema: Schema) -> Self {
            Self(name, schema, isRequired: false, takesNull: true)
        }

        /// A member of a request that may be missing, and must not be `null`.
        package static func notNull(_ name: String, _ schema: Schema) -> Self {
            Self(name, schema, isRequired: false, takesNull: false)
        }
    }

    /// The type, and its rules.
    package var kind: Kind
    /// The document writes a schema with a name once, and refers to it elsewhere.
    package var name: String?
    /// A sentence for the document.
    package var note: String?
    /// A valid value, for the document.
    package var example: JSONValue?
    /// For an object in a request: unknown properties are faults, and an optional property with the value `null` counts
    /// as missing.
    package var isClosed = false
    private(set) var locatesMissing = false
    /// For a property in a request: a client may send back the value that it has read, but cannot change it.
    package var isReadOnly = false
    /// For a property in a request: it is accepted, but the document does not offer it.
    package var isHidden: Bool = false
    /// For a value in an answer.
    package var isNullable = false
    /// A further check of a value that has passed all others. It returns the message of the fault.
    var rule: (@Sendable (JSONValue) -> String?)?
    /// The keywords of JSON Schema that tell readers of the document about `rule`.
    package var keywords: [(String, JSONValue)] = []
}

extension Schema {
    /// An object in an answer. Later versions may add properties.
    package static func object(named name: String, _ properties: [Property]) -> Self {
        Self(kind: .object(properties), name: name)
    }

    /// An object in a request: unknown properties are faults.
    package static func closedObject(named name: String, _ properties: [Property]) -> Self {
        Self(kind: .object(properties), name: name, isClosed: true)
    }

    /// An array of any length.
    package static func array(of element: Self) -> Self { Self(kind: .array(element)) }

    /// - Parameters:
    ///   - length: in Unicode scalars.
    ///   - format: for readers of the document. The server does not check it.
    ///   - values: the only accepted values; empty: any value.
    package static func string(
        length: ClosedRange<Int>? = nil, format: String? = nil, values: [String] = [], pattern: Pattern? = nil
    ) -> Self {
        Self(kind: .string(Text(length: length, format: format, values: values, pattern: pattern)))
    }

    /// A whole number in `range`.
    package static func integer(_ range: ClosedRange<Int64>) -> Self { Self(kind: .integer(range)) }

    /// See `Kind.either`.
    package static func either(_ other: Self, _ object: Self) -> Self { Self(kind: .either(other, object: object)) }

    package static let null: Self = Self(kind: .null)
    package static let number = Self(kind: .number)
    package static let boolean = Self(kind: .boolean)
    package static let any = Self(kind: .any)

    /// The same schema with a sentence for the document.
    package func noted(_ note: String) -> Self {
        var schema = self
        schema.note = note
        return schema
    }

    /// The same schema for a property that a request may repeat but not change.
    package var readOnly: Self {
        var schema = self
        schema.isReadOnly = true
        return schema
    }

    /// The same schema for a value in an answer that may be `null`.
    package var orNull: Self {
        var schema = self
        schema.isNullable = true
        return schema
    }

    /// The same schema with a further check, which returns the message of a fault. `keywords` go into the document.
    package func checked(
        documentedAs keywords: [(String, JSONValue)] = [], by rule: @escaping @Sendable (JSONValue) -> String?
    ) -> Self {
        var schema = self
        (schema.rule, schema.keywords) = (rule, keywords)
        return schema
    }

    /// The same object, whose fault for a missing member has the location of that member.
    package var locatingMissingMembers: Self {
        var schema = self
        schema.locatesMissing = true
        return schema
    }

    /// The same schema with an example for the document.
    package func example(_ value: JSONValue) -> Self {
        var schema = self
        schema.example = value
        return schema
    }
}
