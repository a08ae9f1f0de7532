/// A value to write, for messages with nested parts.
package enum MessagePackValue: Sendable {
    case none
    case bool(Bool)
    case unsigned(UInt64)
    case double(Double)
    case text(String)
    case bytes([UInt8]?)
    case array([MessagePackValue])
    /// Written with sorted keys, as Go writes a struct.
    case map([String: MessagePackValue])

    /// An integer of any width.
    package static func number(_ value: some UnsignedInteger) -> Self { .unsigned(UInt64(value)) }

    /// The bytes in the dialect of `MessagePackWriter`.
    package var encoded: [UInt8] {
        var writer = MessagePackWriter()
        write(to: &writer)
        return writer.bytes
    }

    private func write(to writer: inout MessagePackWriter) {
        switch self {
        case .none: writer.writeNil()
        case .bool(let value): writer.write(value)
        case .unsigned(let value): writer.write(value)
        case .double(let value): writer.write(value)
        case .text(let value): writer.write(value)
        case .bytes(let value): writer.write(value)
        case .array(let values):
            writer.writeArrayHeader(values.count)
            for value in values { value.write(to: &writer) }
        case .map(let pairs):
            writer.writeMapHeader(pairs.count)
            for (key, value) in pairs.sorted(by: { $0.key < $1.key }) {
                writer.write(key)
                value.write(to: &writer)
            }
        }
    }
}
