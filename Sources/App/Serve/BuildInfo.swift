/// The version of this program.
enum BuildInfo {
    static let version = "0.2.0"
}
