internal import ACSReplication

/// A write of todos or records, as a client asks for it. Its sizes are checked; `body` runs in the transaction.
struct TodoWrite<Value: Sendable>: Sendable {
    /// The size of its key and text.
    let bytes: Int
    let body: @Sendable (WriterCore) throws(StoreError) -> Value

    private init(bytes: Int, _ body: @escaping @Sendable (WriterCore) throws(StoreError) -> Value) {
        self.bytes = bytes
        self.body = body
    }

    fileprivate static func check(_ bytes: Int, _ limit: Int) throws(StoreError) {
        guard bytes <= limit else { throw .tooLarge(bytes: bytes, limit: limit) }
    }
}

extension TodoWrite<CreateOutcome> {
    static func create(externID: String, text: String, isCompleted: Bool = false) throws(StoreError) -> Self {
        try check(externID.utf8.count, Row.maxKeyBytes)
        try check(text.utf8.count, Row.maxTextBytes)
        let (key, text) = (ByteString(externID), ByteString(text))
        return Self(bytes: key.utf8.count + text.utf8.count) { (core) throws(StoreError) in
            try core.rows.create(key, text, isCompleted: isCompleted)
        }
    }
}

extension TodoWrite<Todo?> {
    static func update(
        _ address: TodoAddress, text: String?, isCompleted: Bool?, if condition: TodoCondition?
    ) throws(StoreError) -> Self {
        if let text { try check(text.utf8.count, Row.maxTextBytes) }
        let text = text.map { ByteString($0) }
        return Self(bytes: text?.utf8.count ?? 0) { (core) throws(StoreError) in
            try core.rows.update(address, text: text, isCompleted: isCompleted, condition)
        }
    }
}

extension TodoWrite<Bool> {
    static func delete(_ address: TodoAddress, if condition: TodoCondition?) -> Self {
        Self(bytes: 0) { (core) throws(StoreError) in try core.rows.delete(address, condition) }
    }
}

extension TodoWrite<[RecordOutcome]> {
    static func records(_ writes: [RecordWrite], mode: RecordWrite.Mode) -> Self {
        Self(bytes: writes.reduce(0) { $0 + $1.bytes }) { (core) throws(StoreError) in
            try core.rows.write(writes, mode: mode)
        }
    }
}

extension TodoWrite<Int> {
    /// The result is the number of todos that did not exist.
    static func create(_ todos: [ImportedTodo]) throws(StoreError) -> Self {
        var bytes = 0
        for todo in todos {
            try check(todo.externID.utf8.count, Row.maxKeyBytes)
            try check(todo.text.utf8.count, Row.maxTextBytes)
            bytes += todo.externID.utf8.count + todo.text.utf8.count
        }
        return Self(bytes: bytes) { (core) throws(StoreError) in
            try core.database.expect(rowCount: todos.count)
            return try core.rows.create(todos, core.database.connection)
        }
    }
}
