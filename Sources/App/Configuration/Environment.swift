internal import Glibc

/// The environment variables of this process.
enum Environment {
    /// `nil` for a variable that is missing or empty.
    static subscript(name: String) -> String? { getenv(name).flatMap { $0.pointee == 0 ? nil : String(cString: $0) } }
}
