/// Why the disk takes no writes.
package enum DiskFault: String, Hashable, Sendable, CaseIterable {
    /// A call to the disk has not returned for seconds. Writes fail at once until it does.
    case hanging
    /// Only the reserve for deletes is left, or the start or the last write found no space.
    case full
    /// The last write, sync or checkpoint failed: the files are read-only or gone, or the disk reports errors.
    case failing

    /// `nil` if the disk is not the cause of this error.
    init?(_ error: StoreError) {
        switch error {
        case .diskHangs: self = .hanging
        case .diskFull: self = .full
        case .ioError, .cannotOpen: self = .failing
        default: return nil
        }
    }

    /// A sentence for operators.
    package var description: String {
        switch self {
        case .hanging: "the disk does not answer"
        case .full: "the disk is full"
        case .failing: "the disk is read-only or fails, or the database was moved; the log has the cause"
        }
    }
}
