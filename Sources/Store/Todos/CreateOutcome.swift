/// The result of a create.
package enum CreateOutcome: Hashable, Sendable {
    case created(Todo)
    /// This todo already has the `extern_id`, and nothing was written. `nil`: another program
    /// has spoilt the row that has it.
    case exists(Todo?)
}
