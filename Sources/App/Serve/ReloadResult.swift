/// What some steps of a reload have done.
struct ReloadResult: Sendable {
    /// The names of the parts that the node has taken, for the log.
    var reloaded: [String] = []
    var faults: [String] = []
}
