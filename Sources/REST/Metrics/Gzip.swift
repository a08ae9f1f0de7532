internal import CACSZlib
internal import HTTPTypes

/// The content coding `gzip` (RFC 9110 §8.4.1.3).
enum Gzip {
    /// Whether `Accept-Encoding` names it, or else `*`, with a weight above 0.
    static func isAccepted(by headers: HTTPFields) -> Bool {
        let field: String = (headers[.acceptEncoding] ?? "").lowercased().filter { !$0.isWhitespace }
        let codings: [[Substring]] = field.split(separator: ",").map { $0.split(separator: ";") }
        guard let parts = codings.first(where: { $0.first == "gzip" }) ?? codings.first(where: { $0.first == "*" })
        else { return false }
        return parts.first { $0.hasPrefix("q=") }.flatMap { Double($0.dropFirst(2)) } ?? 1 > 0
    }

    /// `nil` if zlib lacks memory.
    static func compressed(_ bytes: [UInt8]) -> [UInt8]? {
        // zlib keeps the address of the stream.
        let stream: UnsafeMutablePointer<z_stream> = .allocate(capacity: 1)
        stream.initialize(to: z_stream())
        defer { stream.deallocate() }
        // 16 more window bits select the header of gzip.
        let started: Int32 = deflateInit2_(
            stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY, ZLIB_VERSION,
            Int32(MemoryLayout<z_stream>.size))
        guard started == Z_OK else { return nil }
        defer { deflateEnd(stream) }
        var result: [UInt8] = Array(repeating: 0, count: Int(deflateBound(stream, uLong(bytes.count))))
        let status: Int32 = bytes.withUnsafeBufferPointer { input in
            result.withUnsafeMutableBufferPointer { output in
                stream.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
                stream.pointee.avail_in = uInt(input.count)
                stream.pointee.next_out = output.baseAddress
                stream.pointee.avail_out = uInt(output.count)
                return deflate(stream, Z_FINISH)
            }
        }
        return status == Z_STREAM_END ? Array(result.prefix(Int(stream.pointee.total_out))) : nil
    }
}
