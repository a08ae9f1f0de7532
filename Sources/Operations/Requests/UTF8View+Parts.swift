// The generic algorithms decode and check an index of the string for each byte.
extension Substring.UTF8View {
    /// The bytes before the first `separator`, and those after it. `rest` is `nil` if there is no separator.
    func cut(at separator: Unicode.Scalar) -> (first: Self, rest: Self?) {
        let byte: UInt8 = UInt8(ascii: separator)
        guard let offset = withBytes({ $0.firstIndex(of: byte) }) else { return (self, nil) }
        let place: Index = index(startIndex, offsetBy: offset)
        return (self[startIndex..<place], self[index(after: place)..<endIndex])
    }

    func isSame(as text: String) -> Bool {
        var text: String = text
        return withBytes { bytes in bytes.count == text.utf8.count && text.withUTF8 { bytes.elementsEqual($0) } }
    }

    @inline(__always)
    func withBytes<Value>(_ body: (UnsafeBufferPointer<UInt8>) -> Value) -> Value {
        if let value = withContiguousStorageIfAvailable(body) { return value }
        return Array(self).withUnsafeBufferPointer(body)
    }
}
