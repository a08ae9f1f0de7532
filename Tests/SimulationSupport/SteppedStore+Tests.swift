package import ACSStore

extension SteppedStore {
    /// A short form of `write`.
    package func create(
        externID: String, text: String, then reply: @escaping (Result<TodoOutcome, StoreError>, [Attempt]) -> Void
    ) {
        write(TodoWrite(.create, .externID(externID), text: text), then: reply)
    }
}
