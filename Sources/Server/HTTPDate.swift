internal import Foundation
internal import Glibc
internal import HTTPTypes

/// The header `Date` with the current time. The field is made once a second.
///
/// `@unchecked Sendable`: all mutable state is accessed only under `lock`.
final class HTTPDate: @unchecked Sendable {
    private let lock = NSLock()
    private var second: Int = .min
    private var field = HTTPField(name: .date, value: "")

    var now: HTTPField {
        var time = timespec()
        clock_gettime(CLOCK_REALTIME_COARSE, &time)
        return lock.withLock {
            if time.tv_sec != second {
                second = time.tv_sec
                field.value = Self.text(second: second)
            }
            return field
        }
    }

    /// `Sun, 06 Nov 1994 08:49:37 GMT` (RFC 9110 §5.6.7). The program never sets a locale, so the names are English.
    static func text(second: Int) -> String {
        var second = second
        var parts = tm()
        gmtime_r(&second, &parts)
        return String(unsafeUninitializedCapacity: 64) { bytes in
            bytes.withMemoryRebound(to: CChar.self) {
                strftime($0.baseAddress, $0.count, "%a, %d %b %Y %H:%M:%S GMT", &parts)
            }
        }
    }
}
