internal import NIOCore
internal import Runtime
internal import Store

/// The JSON of the newest short lists.
///
/// A reader of the store returns the same array for its newest page until the database changes. So the array's identity
/// shows that the text is still right, and no todo is compared.
struct RecentLists: Sendable {
    /// One for each reader of the store.
    private static let maximumCount = 2

    private struct Entry {
        /// Kept alive, so that no other array gets its address.
        let todos: [Todo]
        let limit: Int?
        let text: ByteBuffer
    }

    private let entries = LockedBox([Entry]())

    /// The text that was made of this very array.
    func text(of todos: [Todo], limit: Int?) -> ByteBuffer? {
        entries.value.first { entry in
            entry.limit == limit && entry.todos.count == todos.count
                && entry.todos.withUnsafeBufferPointer { kept in
                    todos.withUnsafeBufferPointer { $0.baseAddress == kept.baseAddress }
                }
        }?.text
    }

    /// Keeps a text in place of the oldest one. Of two calls at the same time, one may have no effect.
    func keep(_ text: ByteBuffer, of todos: [Todo], limit: Int?) {
        entries.value = [Entry(todos: todos, limit: limit, text: text)] + entries.value.prefix(Self.maximumCount - 1)
    }
}
