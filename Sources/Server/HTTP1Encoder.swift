internal import ACSOperations
internal import HTTPTypes
internal import NIOCore
internal import NIOHTTP1

/// Writes the head of an answer of HTTP/1 (RFC 9112 §4 to §6), with the same bytes as NIO's encoder. That encoder needs
/// a copy of the fields in its own types, and a trip through the pipeline for each part of an answer.
enum HTTP1Encoder {
    /// The head, and whether the body must follow in chunks. The type of a field lets no invalid one exist.
    ///
    /// - Parameters:
    ///   - isOld: the client uses HTTP/1.0, which has no chunks.
    ///   - spareBytes: the capacity that the buffer has left.
    static func encode(_ head: HTTPResponse, isOld: Bool, spareBytes: Int) -> (bytes: ByteBuffer, isChunked: Bool) {
        let given: HTTPResponse.Status = head.status
        let status: HTTPResponseStatus = HTTPResponseStatus(statusCode: given.code, reasonPhrase: given.reasonPhrase)
        let (reason, hasBody): (String, Bool) = (status.reasonPhrase, status.mayHaveResponseBody)
        var isChunked: Bool = hasBody && !isOld
        // The fixed texts below have less than 48 bytes together.
        let size: Int = head.headerFields.reduce(48 + reason.utf8.count) {
            $0 + $1.name.rawName.utf8.count + $1.value.utf8.count + 4
        }
        var buffer: ByteBuffer = ByteBufferAllocator().buffer(capacity: size + spareBytes)
        buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: size) { room in
            var text: Text = Text(room: room)
            text.put(fixed: isOld ? "HTTP/1.0 " : "HTTP/1.1 ")
            text.put(String(given.code))
            text.put(fixed: " ")
            text.put(reason)
            for field in head.headerFields where !field.isNamed(.transferEncoding) {
                if field.isNamed(.contentLength) {
                    isChunked = false
                    guard hasBody else { continue }
                }
                text.put(fixed: "\r\n")
                text.put(field.name.rawName)
                text.put(fixed: ": ")
                text.put(field.value)
            }
            text.put(fixed: isChunked ? "\r\ntransfer-encoding: chunked\r\n\r\n" : "\r\n\r\n")
            return text.count
        }
        return (buffer, isChunked)
    }

    /// Fills reserved memory. Each write to a `ByteBuffer` would take about 300 instructions.
    private struct Text {
        let room: UnsafeMutableRawBufferPointer
        var count: Int = 0

        @inline(__always)
        mutating func put(_ text: String) {
            var text: String = text
            text.withUTF8 { put($0) }
        }

        @inline(__always)
        mutating func put(fixed text: StaticString) {
            text.withUTF8Buffer { put($0) }
        }

        @inline(__always)
        private mutating func put(_ bytes: UnsafeBufferPointer<UInt8>) {
            precondition(bytes.count <= room.count - count, "the head exceeds its \(room.count) bytes")
            UnsafeMutableRawBufferPointer(rebasing: room[count...]).copyMemory(from: UnsafeRawBufferPointer(bytes))
            count += bytes.count
        }
    }
}
