/// The version of this program.
package enum BuildInfo {
    /// By the rules of Semantic Versioning.
    package static let version = "0.8.0"
}
