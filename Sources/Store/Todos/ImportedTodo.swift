/// A todo from an export. It has no id and no stamps yet.
package struct ImportedTodo: Sendable {
    let externID: String
    let text: String
    let isCompleted: Bool
    let createdAtMilliseconds: Int64?

    /// `createdAtMilliseconds`: since 1970; `nil`: the time of the import.
    package init(externID: String, text: String, isCompleted: Bool, createdAtMilliseconds: Int64?) {
        self.externID = externID
        self.text = text
        self.isCompleted = isCompleted
        self.createdAtMilliseconds = createdAtMilliseconds
    }
}
