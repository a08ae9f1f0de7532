/// What the files of a node declare, by digests. After an `apply` the node ignores them. They may then stay as they are,
/// but an operator who edits them expects an effect.
struct OwnDeclarations: Sendable {
    static let ignoredEditFault: String =
        "the node follows the shared declarations, and ignores its changed ones: give them to all nodes with "
        + "'auto-cluster-sync apply', or replace them by the output of 'declare --url'"

    /// As of the start, or of the last time that the files had the declarations in force.
    private var accepted: String?
    private var inFiles: String?

    init(digest: String?) {
        accepted = digest
        inFiles = digest
    }

    var hasIgnoredEdit: Bool { inFiles != accepted }

    mutating func note(inFiles digest: String?) { inFiles = digest }

    mutating func note(inForce digest: String?) {
        if digest == inFiles { accepted = digest }
    }
}
