internal import ACSRuntime
internal import Glibc

/// Converts one text to UTF-8 with `iconv`, piece by piece.
final class TextConverter {
    private let handle: iconv_t
    /// The start of a character that the last piece has cut, or the bytes from the first invalid one on.
    private var pending: [UInt8] = []

    init(from encoding: TextEncoding) throws {
        guard let opened = iconv_open("UTF-8", encoding.name), Int(bitPattern: opened) != -1 else {
            throw SystemFailure(cannot: "convert from \(encoding.name)")
        }
        handle = opened
    }

    deinit { iconv_close(handle) }

    /// Appends the whole characters to `text`. `false`: the bytes behind those are not in the encoding, or the last
    /// piece ends within a character.
    func convert(_ piece: some Sequence<UInt8>, isLast: Bool, into text: inout [UInt8]) -> Bool {
        pending += piece
        var left: Int = pending.count
        let handle: iconv_t = handle
        let code: Int32 = pending.withUnsafeMutableBytes { bytes in
            var next: UnsafeMutablePointer<CChar>? = bytes.baseAddress?.assumingMemoryBound(to: CChar.self)
            return left == 0 ? 0 : Self.fill(&text) { iconv(handle, &next, &left, $0, $1) }
        }
        pending.removeFirst(pending.count - left)
        guard isLast else { return code == 0 || code == EINVAL }
        // Some encodings hold a letter back, since an accent may follow.
        return code == 0 && Self.fill(&text) { iconv(handle, nil, nil, $0, $1) } == 0
    }

    /// Repeats a call of `iconv` while it lacks room. Returns its `errno`, or 0.
    private static func fill(
        _ text: inout [UInt8],
        by call: (UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>, UnsafeMutablePointer<Int>) -> Int
    ) -> Int32 {
        withUnsafeTemporaryAllocation(of: CChar.self, capacity: 64 << 10) { room in
            while true {
                var end: UnsafeMutablePointer<CChar>? = room.baseAddress
                var free: Int = room.count
                let code: Int32 = call(&end, &free) == -1 ? errno : 0
                text += UnsafeRawBufferPointer(room).dropLast(free)
                guard code == E2BIG else { return code }
            }
        }
    }
}
