internal import HTTPTypes

extension HTTPRequest {
    /// The target up to its query, still percent-encoded; `/` for a request without a target.
    package var pathBytes: Substring.UTF8View {
        guard let path, !path.isEmpty else { return "/"[...].utf8 }
        return path[...].utf8.cut(at: "?").first
    }

    /// The query of the target, without the question mark and without a fragment, still percent-encoded.
    var queryBytes: Substring.UTF8View {
        path?[...].utf8.cut(at: "?").rest?.cut(at: "#").first ?? Substring().utf8
    }
}
