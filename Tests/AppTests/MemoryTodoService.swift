import ACSStore
import NIOConcurrencyHelpers
import Transport

@testable import ACSAPIValues
@testable import ACSOperations
@testable import ACSREST
@testable import AutoClusterSync

/// The todos in memory, with the promises that the real store makes to the REST API.
struct MemoryTodoService: TodoService {
    private struct State {
        var todos: [Todo] = []
        var lastID: Int64 = 0
        var clock: Int64 = 1_767_323_045_678
        var failure: (any Error)?
        var pageCount = 0
    }

    private let state = NIOLockedValueBox(State())

    /// Every call throws this, until it is `nil` again.
    var failure: (any Error)? {
        get { state.withLockedValue { $0.failure } }
        nonmutating set { state.withLockedValue { $0.failure = newValue } }
    }

    /// How often `page` was asked.
    var pageCount: Int { state.withLockedValue { $0.pageCount } }
    var todos: [Todo] { state.withLockedValue { $0.todos } }

    func todo(_ address: TodoAddress) throws -> Todo? { try locked { $0.todos.first { $0.isAt(address) } } }

    @discardableResult
    func write(_ write: TodoWrite) throws -> TodoOutcome {
        try locked { state in
            guard let index = state.todos.firstIndex(where: { $0.isAt(write.address) }) else {
                guard write.action == .create, case .externID(let externID) = write.address else { return .missing }
                state.lastID += 1
                state.clock += 1
                let todo = Todo(
                    id: state.lastID, externID: externID, text: write.text ?? "",
                    isCompleted: write.isCompleted == true,
                    createdAtMilliseconds: state.clock)
                state.todos.append(todo)
                return .created(todo)
            }
            let old = state.todos[index]
            if let outcome = write.idleOutcome(for: old) { return outcome }
            guard write.action == .update else {
                state.todos.remove(at: index)
                return .deleted
            }
            state.todos[index] = Todo(
                id: old.id, externID: old.externID, text: write.text ?? old.text,
                isCompleted: write.isCompleted ?? old.isCompleted, createdAtMilliseconds: old.createdAtMilliseconds)
            return .updated(state.todos[index])
        }
    }

    func create(externID: String, text: String) throws -> TodoOutcome {
        try write(TodoWrite(.create, .externID(externID), text: text))
    }

    var nodeID: NodeID { NodeID(1) }

    func endpoints(unsent: SharedRoom, basePath: String = "") -> TodoEndpoints<Self> {
        TodoEndpoints(service: self, isBalanced: false, lists: Lists(unsent: unsent), basePath: basePath)
    }

    var fingerprint: String { state.withLockedValue { "\($0.clock)-\($0.todos.hashValue)" } }

    func page(after cursor: TodoCursor?, limit: Int, isCompleted: Bool?, ties: TodoCursor.Ties) throws -> [Todo] {
        try locked { state in
            state.pageCount += 1
            // They are kept in the order of creation, which is that of the clock and of the ids.
            let rest = state.todos.reversed().drop { todo in
                guard let cursor else { return false }
                return (todo.createdAtMilliseconds, todo.id) >= (cursor.createdAtMilliseconds, cursor.id)
            }
            return Array(rest.filter { isCompleted == nil || $0.isCompleted == isCompleted }.prefix(limit))
        }
    }

    /// Adds `count` todos at once.
    func fill(_ count: Int, text: String) {
        state.withLockedValue { state in
            for _ in 0..<count {
                state.lastID += 1
                state.clock += 1
                let todo = Todo(
                    id: state.lastID, externID: "filled-\(state.lastID)", text: text, isCompleted: false,
                    createdAtMilliseconds: state.clock)
                state.todos.append(todo)
            }
        }
    }

    private func locked<Value>(_ body: (inout State) throws -> Value) throws -> Value {
        try state.withLockedValue { state in
            if let failure = state.failure { throw failure }
            return try body(&state)
        }
    }
}

extension Todo {
    fileprivate func isAt(_ address: TodoAddress) -> Bool {
        switch address {
        case .id(let id): self.id == id
        case .externID(let externID): self.externID.isSame(as: externID)
        }
    }
}
