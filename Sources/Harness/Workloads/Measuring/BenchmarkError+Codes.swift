internal import Glibc

extension BenchmarkError {
    /// Returns the value of a successful call of a C loop, which is not negative. A failed call returns a negated errno.
    @discardableResult
    static func check<Value: BinaryInteger>(_ what: String, _ value: Value) throws(BenchmarkError) -> Int {
        guard value >= 0 else { throw failure(what, code: Int32(truncatingIfNeeded: -Int(value))) }
        return Int(value)
    }

    /// The error of a failed system call, from `errno`.
    package static func system(_ what: String) -> Self { failure(what, code: errno) }

    private static func failure(_ what: String, code: Int32) -> Self {
        .failed("\(what): \(String(cString: strerror(code)))")
    }
}
