/// Keeps a large constant on the heap. The compiler copies a part of the engine wherever another part reads it, and the
/// settings would be most of those bytes.
@propertyWrapper
final class Shared<Value: Sendable>: Sendable {
    let wrappedValue: Value

    init(wrappedValue: Value) { self.wrappedValue = wrappedValue }
}
