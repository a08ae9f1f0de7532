package import HummingbirdCore
internal import NIOCore

/// The token or the right of a request was withdrawn while its answer was sent.
struct TokenWithdrawn: Error {}

extension ResponseBody {
    /// This body, which asks before each of its pieces, and throws `TokenWithdrawn` in place of a forbidden one.
    package func guarded(by isAllowed: @escaping @Sendable () -> Bool) -> ResponseBody {
        let body: ResponseBody = self
        let checked: ResponseBody = body.map { piece in
            guard isAllowed() else { throw TokenWithdrawn() }
            return piece
        }
        return ResponseBody(contentLength: contentLength) { writer in try await checked.write(writer) }
    }
}
