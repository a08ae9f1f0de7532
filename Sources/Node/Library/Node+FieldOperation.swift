extension Node {
    /// A change of a counter or a set, as a value for `update(_:set:)`. It adds up with those of other nodes.
    ///
    /// ```swift
    /// try await products.update("tea", set: ["stock": Node.FieldOperation.add(-2)])
    /// ```
    public struct FieldOperation: Encodable, Sendable {
        private enum Content: Sendable {
            case amount(Int)
            case elements(added: [String], removed: [String])
        }

        private let content: Content

        /// Changes a counter by this amount.
        public static func add(_ amount: Int) -> FieldOperation { FieldOperation(content: .amount(amount)) }

        /// Changes these elements of a set, and no others.
        public static func edit(adding added: [String] = [], removing removed: [String] = []) -> FieldOperation {
            FieldOperation(content: .elements(added: added, removed: removed))
        }

        /// Writes the form of the REST API.
        public func encode(to encoder: any Encoder) throws {
            switch content {
            case .amount(let amount): try ["$add": amount].encode(to: encoder)
            case .elements(let added, let removed): try ["$add": added, "$remove": removed].encode(to: encoder)
            }
        }
    }
}
