internal import ACSOperations
internal import ACSStore
internal import NIOCore

extension ByteBuffer {
    static func json(_ todo: Todo) -> Self {
        var buffer = ByteBuffer()
        buffer.reserveCapacity(128 + todo.externID.utf8.count + todo.text.utf8.count)
        buffer.writeJSON(todo)
        return buffer
    }

    /// Writes a todo as the REST API shows it. Each todo is one write, since lists have many of them.
    mutating func writeJSON(_ todo: Todo) {
        withEscaped(todo.externID) { externID in
            withEscaped(todo.text) { text in write(todo, externID, text) }
        }
    }

    /// Writes a todo. Both texts must be escaped already.
    private mutating func write(
        _ todo: Todo, _ externID: UnsafeBufferPointer<UInt8>, _ text: UnsafeBufferPointer<UInt8>
    ) {
        // All names and punctuation marks take 66 bytes, the id at most 20, the time 24.
        writeWithUnsafeMutableBytes(minimumWritableBytes: 128 + externID.count + text.count) { bytes in
            var output = OutputBytes(bytes)
            output.put(#"{"id":"#)
            output.put(todo.id)
            output.put(#","extern_id":""#)
            output.put(externID)
            output.put(#"","todo":""#)
            output.put(text)
            output.put(
                todo.isCompleted ? #"","completed":true,"created_at":""# : #"","completed":false,"created_at":""#)
            output.put(milliseconds: todo.createdAtMilliseconds)
            output.put("\"}")
            return output.count
        }
    }
}
