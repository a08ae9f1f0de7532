internal import HTTPTypes

/// The header `traceparent` of a request (W3C Trace Context §3.2).
///
///     version (2 hexadecimal digits) - trace id (32) - parent id (16) - flags (2)
package struct TraceParent: Sendable, Equatable {
    /// The header of the request that this task answers; `nil`: there is no valid one.
    @TaskLocal package static var current: TraceParent?

    private static let field = HTTPField.Name("traceparent")
    private static let byteCount = 55

    /// The four parts, which are safe for a log.
    package let text: String

    init?(_ headers: HTTPFields) {
        guard let field = Self.field, let value = headers.value(of: field) else { return nil }
        self.init(value)
    }

    /// `nil` for an invalid header, which a server must ignore. A later version may have further parts.
    init?(_ value: String) {
        let (dash, zero) = (UInt8(ascii: "-"), UInt8(ascii: "0"))
        let parts = value.utf8.split(separator: dash, maxSplits: 4, omittingEmptySubsequences: false)
        guard parts.prefix(4).map(\.count) == [2, 32, 16, 2],
            parts.prefix(4).joined().allSatisfy("0123456789abcdef".utf8.contains),
            !parts[0].elementsEqual("ff".utf8), parts.count == 4 || !parts[0].elementsEqual("00".utf8),
            parts[1...2].allSatisfy({ $0.contains { $0 != zero } })
        else { return nil }
        text = String(decoding: value.utf8.prefix(Self.byteCount), as: UTF8.self)
    }
}
