package import CACSPages
internal import Foundation
package import HTTPTypes
package import NIOCore

/// An HTML page that contains its style, its script and a JSON document, so a browser loads nothing else.
///
/// All pages share the frame `page.html`, the style `page.css` and the module `page.js`.
package struct HTMLPage: Sendable {
    /// The content type and the policies. The content security policy allows the page's own style, script and icon, and
    /// connections to the server of the page. The policy forbids everything else.
    package let headers: HTTPFields
    private let beforeDocument: [UInt8]
    private let afterDocument: [UInt8]

    /// All arguments are trusted UTF-8: none is escaped.
    ///
    /// The page joins the JavaScript modules into one module.
    /// So each `import` must fill one line and must not rename, and top-level names must differ between the modules.
    package init(title: String, files: acs_page) {
        func bytes(_ text: UnsafePointer<UInt8>) -> [UInt8] { Array(String(cString: text).utf8) }
        let (body, style): ([UInt8], [UInt8]) = (bytes(files.body), bytes(acs_frame_page.style) + bytes(files.style))
        let script = Self.joined([bytes(acs_frame_page.script), bytes(files.script)])
        var frame = bytes(acs_frame_page.body)[...]
        func text(before marker: String) -> [UInt8] {
            guard let place = frame.firstRange(of: Array(marker.utf8)) else {
                preconditionFailure("page.html has no \(marker)")
            }
            defer { frame = frame[place.upperBound...] }
            return Array(frame[..<place.lowerBound])
        }
        let opening: [[UInt8]] = [
            text(before: "{{title}}"), Array(title.utf8), text(before: "{{style}}"), style, text(before: "{{body}}"),
            body, text(before: "{{document}}"),
        ]
        let closing: [[UInt8]] = [text(before: "{{script}}"), script, Array(frame)]
        beforeDocument = Array(opening.joined())
        afterDocument = Array(closing.joined())
        let policy = [
            "default-src 'none'", "script-src '\(Self.source(script))'", "style-src '\(Self.source(style))'",
            // The page contains its icon.
            "img-src data:", "connect-src 'self'", "base-uri 'none'", "form-action 'none'", "frame-ancestors 'none'",
            "require-trusted-types-for 'script'",
        ].joined(separator: "; ")
        var headers: HTTPFields = [.contentType: "text/html; charset=utf-8", .contentSecurityPolicy: policy]
        if let referrerPolicy = HTTPField.Name("Referrer-Policy") { headers[referrerPolicy] = "no-referrer" }
        self.headers = headers
    }

    /// The whole page, or a piece of it for a piece of the document. `document` is JSON, and may contain the texts of
    /// strangers.
    package func content(document: ByteBuffer, isFirst: Bool = true, isLast: Bool = true) -> ByteBuffer {
        ByteBuffer(bytes: (isFirst ? beforeDocument : []) + Self.escaped(document) + (isLast ? afterDocument : []))
    }

    private static func joined(_ modules: [[UInt8]]) -> [UInt8] {
        let newline = UInt8(ascii: "\n")
        var script: [UInt8] = []
        for module in modules {
            for line in module.split(separator: newline, omittingEmptySubsequences: false)
            where !line.starts(with: "import ".utf8) {
                script += line
                script.append(newline)
            }
        }
        return script
    }

    /// Escapes less-than signs, so no text can end the script element around the JSON. JSON has such signs only in
    /// strings, where the escape means the same.
    private static func escaped(_ json: ByteBuffer) -> [UInt8] {
        var escaped: [UInt8] = []
        escaped.reserveCapacity(json.readableBytes + 64)
        for byte in json.readableBytesView {
            if byte == UInt8(ascii: "<") { escaped += #"\u003c"#.utf8 } else { escaped.append(byte) }
        }
        return escaped
    }

    /// The expression by which a content security policy allows `text` (CSP Level 3 §2.3.1).
    private static func source(_ text: [UInt8]) -> String { "sha256-\(Data(SHA256.hash(text)).base64EncodedString())" }
}
